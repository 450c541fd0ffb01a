"""Tests of the development tools, and of the hosts' scripts."""
