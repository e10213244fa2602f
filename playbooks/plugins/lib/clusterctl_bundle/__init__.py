"""Runs the tasks of several roles within one Ansible task. See docs/decisions/bundled-doors.md."""
