"""Did my commit break anything? Waits for a change to finish rolling out, then reports only new problems.

The "baseline" is the last saved run from before the change, and its "fingerprint" summarizes every object's desired
state. A problem is "open" until a later verification finds it fixed. A changed object is "exercised" once a scenario
or a Job has used it. A "gap" is something that could not be checked. A "journey" is a user's own scenario or a canary.
"""
