"""The record of a run and the documents made from it.

``recorder`` writes events to ``out/runs/<run id>/run.json``. Everything else is computed from that folder:
``run_evaluation`` decides the verdict, ``html``, ``results`` and ``junit`` render it, ``publish`` writes the documents.
``clusterspec report`` evaluates and renders a saved run again.
"""
