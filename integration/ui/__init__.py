"""``make ui``: a browser watches the tab "QuestDB" through an outage."""
