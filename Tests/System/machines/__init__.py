"""Hosts as virtual machines: docs/development/virtual-machines.md."""
