"""Keeps each service with its data: the rule, the pins, the guards below them, and the alarms."""
