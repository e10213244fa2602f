"""The control host's side of backups of volumes.

Only it runs restic, so no node ever has the key or reaches the destination.
"""
