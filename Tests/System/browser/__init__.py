"""The console in a real browser: docs/development/browser-tests.md."""
