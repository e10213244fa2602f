"""Moves services to another node together with their data."""
