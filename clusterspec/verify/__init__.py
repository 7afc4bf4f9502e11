"""The verdict on one change: wait until the cluster has settled, and judge only what is new."""
