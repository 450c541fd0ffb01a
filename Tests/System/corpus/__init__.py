"""Other projects' files: docs/development/conformance.md."""
