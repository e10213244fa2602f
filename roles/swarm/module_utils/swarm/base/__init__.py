"""What all features read and change: services, tasks, members and a node's storage."""
