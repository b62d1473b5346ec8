# Every key, each with another value than its default.
name: full-2.0_x
seed: 18446744073709551615
dataset:
  train: file:///data/train
  test: ../test set
  broken: skip
  chunk: 16
teacher:
  model: /models/resnet50
  winograd: false
student:
  architecture: mobilenet_v3_small
  width: 0.75
  outputs: 4
  projection: false
  size: 96
  channels: 1
  init: start
views:
  teacher:
    crop: { scale: [0.9, 1], ratio: [0.95, 1.05] }
    flip: 0.5
    rotate: 3
    brightness: 0.1
    occlude: { probability: 0.1, scale: [0.01, 0.02], ratio: [0.5, 2], value: -1 }
    normalize: { mean: [0.5], std: [0.25] }
  student:
    crop: { scale: [0.5, 0.9], ratio: [0.8, 1.25] }
    flip: 0.25
    rotate: 12.5
    brightness: 0.4
    occlude: { probability: 0.2, scale: [0.1, 0.2], ratio: [0.4, 2.5], value: 1 }
    normalize: { mean: [0.4], std: [0.2] }
  strength: 1.5
  policy: nested
batch: 96
lanes: 6
wire: int16
bucket: 65536
steps: 1_000
loss:
  - name: prior_mutual_information
    weight: 2
    ramp: { from: 0, to: 2, begin: 0.1, end: 0.9 }
    feature_groups: 2
    feature_order: permuted
    standardize: true
    teacher_temperature: 0.5
    student_temperature: 0.25
    joint: symmetric
    posterior: sample
    prior:
      distribution: laplace
      groups: 2
      weights: [0.5, 0.25]
      mean: [0, 0.5, -1e-1, 2]
      deviation: 0.2
      update: minimize
      rate: 0.05
      bound: 2
    start: { kl: 3, share: 0.5, hold: true }
  - name: l2
    features: pooled
    standardize: false
  - name: cross_entropy
    label_smoothing: 0.1
optimizer:
  name: sgd
  learning_rate: 0.05
  weight_decay: 0
  momentum: 0.8
  nesterov: true
  betas: [0.8, 0.99]
  epsilon: 1e-6
schedule: { name: constant, warmup: 0, final: 0.5 }
collapse: { used_classes: 0, information: 0.125, effective_rank: 2.5, patience: 7 }
health: { rank_every: 20 }
checkpoint: { every: 50, keep: 1, keep_every: 500, keep_best: 2, metric: mutual_information, unsaved: 75 }
evaluate: { neighbors: 5, temperature: 0.1 }
