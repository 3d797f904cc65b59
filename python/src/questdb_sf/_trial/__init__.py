"""What lets the installed package be tried by itself: the local server and the demo."""
