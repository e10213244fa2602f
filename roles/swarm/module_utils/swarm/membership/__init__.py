"""The labels of members, and the lock of managers."""
