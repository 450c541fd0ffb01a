"""A hub and hosts with real Kubernetes on one machine, for the demo, the end-to-end tests and the browser tests.

docs/development/lab.md describes what is real in it, and what is not."""
