# An example with two rare classes out of three. The student learns from the teacher's logits, with a prior that favours the rare
# classes (prior.mean, in class order: adult, child, old). make-ages creates the data and the teacher.
name: ages
seed: 1

dataset:
  train: ages/packed/train
  test: ages/packed/test

teacher:
  model: ages/teacher

student:
  architecture: mobilenet_v2_cifar
  width: 0.25
  size: 28
  channels: 1

batch: 64
lanes: 8
epochs: 30

views:
  teacher:
    crop: { scale: [0.9, 1.0], ratio: [0.95, 1.05] }
    flip: 0.5
  student:
    crop: { scale: [0.7, 1.0], ratio: [0.85, 1.18] }
    flip: 0.5
    rotate: 8

loss:
  - name: prior_mutual_information
    features: logits
    joint: product
    posterior: conditional
    prior: { update: natural, mean: [0, -1, -1] }
    start: { kl: 1, hold: true }

optimizer: { name: adamw, learning_rate: 0.005, weight_decay: 0.01 }
schedule: { name: cosine, warmup: 0.05 }
