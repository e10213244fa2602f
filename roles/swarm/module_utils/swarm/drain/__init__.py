"""Takes tasks off nodes and spreads them again, and predicts what that does to services."""
