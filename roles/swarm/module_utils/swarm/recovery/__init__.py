"""Saves a manager, and brings a swarm back from that backup or from a survivor."""
