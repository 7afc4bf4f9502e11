# For https://pre-commit.com: checks a repository against the architecture decisions before each commit.
- id: clusterspec-decisions
  name: architecture decisions
  description: Check a GitOps repository against the architecture decisions (clusterspec)
  entry: clusterspec decisions
  language: python
  additional_dependencies: [".[repository]"]
  pass_filenames: false
  always_run: true
  require_serial: true
