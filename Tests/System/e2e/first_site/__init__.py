"""The site that the five commands of the README make, as far as the lab can have it."""
