# What `make demo-cluster` does to its run, counted from the first step. See `coordinator chaos --help`.
seed: 1
faults:
  - {at: 3s, do: kill, whom: leader, for: 5s}
  - {at: 10s, do: kill, whom: worker, for: 5s}
