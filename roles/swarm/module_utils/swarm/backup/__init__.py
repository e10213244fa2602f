"""Backs up and restores volumes, on the nodes and on a manager."""
