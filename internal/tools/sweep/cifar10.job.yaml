# A small student for small images, trained as by a job of coordinator init.
name: cifar10
dataset:
  train: cifar10/train
  test: cifar10/test
teacher:
  model: cifar10-teacher
student:
  architecture: plain8
  width: 0.5
  size: 32
batch: 64
lanes: 2
epochs: 8
views:
  policy: same
  teacher:
    shift: 0.0625
    flip: 0.5
loss:
  - { name: prior_mutual_information }
  - { name: cross_entropy, label_smoothing: 0.1 }
optimizer: { name: muon, learning_rate: 0.04, weight_decay: 0.05 }
checkpoint: { every: 500, keep: 1 }
evaluate: { baselines: false, bank: 500 }
