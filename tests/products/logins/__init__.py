"""Records logins to real applications, which the unit tests replay. bench/README.md describes the corpus."""
