"""What can be wrong with any object.

Here are the one finding, the rule that it has, and the catalogue of all rules.
"""
