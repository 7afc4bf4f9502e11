"""Which claims and databases there are, what backs them up, and what is wrong with that.

`tools.toml` has the fields of each tool. `plans` reads them into `Backup`s, which `findings` judges and `table` lists.
"""
