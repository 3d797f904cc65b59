"""What lets the installed package be tried by itself: the trial server, the demo, and the parts of the fixtures."""
