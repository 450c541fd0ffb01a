"""Runs every suite on one commit, and reports the results. See docs/development/qualification.md."""
