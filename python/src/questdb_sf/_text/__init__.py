"""Tables, colours and times as text, for the command line and for notebooks."""
