"""``make interop``: slots that this project and the released client leave for each other."""
