"""The rules that built-in steps report, in one module for each category."""
