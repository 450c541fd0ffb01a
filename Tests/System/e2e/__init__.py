"""Scenarios on real Kubernetes: docs/development/lab.md."""
