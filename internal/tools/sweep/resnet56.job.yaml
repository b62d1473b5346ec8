# A better teacher for mobilenet.yaml: a published ResNet56 for CIFAR-10 gets used to the JPEGs.
name: resnet56
dataset:
  train: cifar10/train
  test: cifar10/test
student:
  architecture: resnet56
  size: 32
  init: resnet56-4bfd9763.th
batch: 64
lanes: 2
epochs: 3
views:
  student:
    shift: 0.0625
    flip: 0.5
    normalize: { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
loss:
  - { name: cross_entropy, label_smoothing: 0.1 }
optimizer: { name: adamw, learning_rate: 0.001 }
checkpoint: { every: 500, keep: 1 }
evaluate: { baselines: false, bank: 500 }
