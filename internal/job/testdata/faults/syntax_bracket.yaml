name: faces
dataset:
  train: [a
epochs: 1
