"""The code of the role swarm, with a package for each feature. docs/dev/architecture.md gives their order."""
