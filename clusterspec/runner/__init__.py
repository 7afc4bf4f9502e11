"""Makes pytest run the specification: its options, the target, and the verdict of each scenario.

Every pytest hook is in this package. `loading.modules` lists their order.
"""
