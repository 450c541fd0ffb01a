"""Corbel's development tools: the demo, the lab, the qualification and generators. Nothing here is shipped."""
