"""The variant `backlog`. Each of its folders is an item of the roadmap."""
