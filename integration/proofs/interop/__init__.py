"""``make interop``: slots that this project and QuestDB's clients leave for each other."""
