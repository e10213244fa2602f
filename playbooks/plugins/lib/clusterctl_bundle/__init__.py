"""Runs the tasks of several roles within one Ansible task. See docs/dev/decisions/runs.md."""
