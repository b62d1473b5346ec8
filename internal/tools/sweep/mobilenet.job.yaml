# A MobileNetV2 of 0.70 million parameters for small images, from random weights.
name: mobilenet
dataset:
  train: cifar10/train
  test: cifar10/test
teacher:
  model: cifar10-teacher
  int8: true
student:
  architecture: mobilenet_v2_cifar
  width: 0.5
  size: 32
  identity_init: true
batch: 64
lanes: 2
epochs: 10
views:
  policy: same
  repeat: 5
  teacher:
    shift: 0.0625
    flip: 0.5
loss:
  - { name: prior_mutual_information, weight: 10 }
  - { name: cross_entropy, label_smoothing: 0.1 }
optimizer: { name: muon, learning_rate: 0.01, weight_decay: 0.1 }
checkpoint: { every: 500, keep: 1 }
evaluate: { baselines: false, bank: 500 }
