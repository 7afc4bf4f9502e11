"""TFLint with the rules about providers."""
