"""Check the prerequisites for the next pod start and the next certificate renewal."""
