# The teacher of ages.yaml: trained on labels, with two rare classes out of three.
name: ages-teacher
seed: 1

dataset:
  train: ages/packed/train
  test: ages/packed/test

student:
  architecture: resnet10_cifar
  width: 0.25
  size: 28
  channels: 1

batch: 64
lanes: 8
epochs: 20

views:
  student:
    crop: { scale: [0.8, 1.0], ratio: [0.9, 1.11] }
    flip: 0.5

loss:
  - name: cross_entropy
    label_smoothing: 0.05

optimizer: { name: sgd, learning_rate: 0.05, momentum: 0.9, nesterov: true, weight_decay: 0.0005 }
schedule: { name: cosine, warmup: 0.1 }
