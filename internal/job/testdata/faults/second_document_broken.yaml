name: a
dataset: { train: a }
steps: 1
---
name: [
