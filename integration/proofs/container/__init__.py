"""``make integration``: the sink against a QuestDB in a container that fails. Needs Docker."""
