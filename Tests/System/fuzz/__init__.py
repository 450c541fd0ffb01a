"""Hostile input for a running hub: docs/development/fuzzing.md."""
