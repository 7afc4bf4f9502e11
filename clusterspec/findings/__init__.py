"""What is wrong with an object: the one finding, the rule that it has, and the catalogue of all rules."""
