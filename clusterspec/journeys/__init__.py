"""Do my applications work? The steps that features can use, and what these steps need.

`steps` is the library for users, `shared` has the steps and helpers of several built-in features, and `restores` and
`recorder` implement restore tests and `clusterspec record`.
"""
