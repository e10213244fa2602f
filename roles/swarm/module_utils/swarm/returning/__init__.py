"""Checks after a node's return that what worked before works again."""
