"""What a quick look says about services, networks and data."""
