"""What is known of each chapter: its snapshot (`diagnosis.snapshot`) and its issues (`diagnosis.known_issue`)."""
