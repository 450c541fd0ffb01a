"""Benchmarks: docs/development/benchmarks.md."""
