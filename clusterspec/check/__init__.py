"""What is broken? Finds the problems of a cluster, and traces each to its root cause.

`health` reads only objects, `websites` sends requests, and `tracing` and `diagnosis` explain a failed scenario.
"""
