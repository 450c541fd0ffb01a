"""Workloads with data for the lab: PostgreSQL, Ceph, local volumes, and their backups."""
