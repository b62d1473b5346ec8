name: -faces
seed: -1
dataset: { train: "", test: ~/faces, broken: ignore, chunk: 0 }
teacher: { model: "tea\tcher" }
student: { architecture: mobilenet_v4, width: 0, outputs: -1, projection: 2, size: 20, channels: 2 }
views:
  teacher: { crop: { scale: [1, 0.5], ratio: [0, 1] }, flip: 1.5, rotate: 200, brightness: -0.1 }
  student: { occlude: { probability: 2, scale: [0.1, 1.1], value: .nan } }
  strength: -1
  policy: nest
batch: 0
lanes: 99999999999999999999
steps: -5
loss:
  - { name: mutual_information, weight: -1 }
  - { name: kl, teacher_temperature: 0, student_temperature: .inf, label_smoothing: 1 }
  - { name: l1, features: logit, feature_groups: 0, feature_order: permute, standardize: 1 }
  - { name: cosine, ramp: { from: -1, to: .inf, begin: -0.1, end: 1.1 } }
optimizer: { name: adam, learning_rate: 0, momentum: 1, betas: [0.9, 1], weight_decay: -1, epsilon: 0 }
schedule: { name: cosin, warmup: 1.5, final: -1 }
collapse: { used_classes: 2, information: 1, effective_rank: -1, patience: 0 }
health: { rank_every: -1 }
checkpoint: { every: 0, keep: 0 }
evaluate: { neighbors: 0, temperature: 0 }
