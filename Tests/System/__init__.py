"""Tests of whole programs. Tests/README.md lists the suites."""
