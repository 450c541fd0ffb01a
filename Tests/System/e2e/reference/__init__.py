"""The site of examples/ in the lab: its bundle, its clients and what is expected of it."""
