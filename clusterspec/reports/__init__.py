"""The record of a run, and the documents made from it.

`record` writes ``run.json``, from which `evaluation` decides the verdict. `pages`, `text` and `exports` render it, and
`publish` writes the files.
"""
