"""Reads and writes a manager's own files: its keys, snapshots and raft log."""
