"""Stock clients against the hub: docs/development/conformance.md."""
