name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { outputs: 10, channels: 1 }
views:
  teacher: { normalize: { mean: [0.4, 0.4, 0.4], std: [0.2] } }
  student: { normalize: { mean: [0.4] } }
batch: 100
lanes: 8
steps: 10
epochs: 1
loss:
  - { name: prior_mutual_information, weight: 0, prior: { groups: 2, weights: [0, 0, 0], mean: [1, 2], rate: 2 } }
  - { name: prior_mutual_information, weight: 0, prior: { weights: [1, 2] } }
optimizer: { name: sgd, nesterov: true, momentum: 0 }
