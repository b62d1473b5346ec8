name: 2024
seed: first
dataset: faces
teacher: [model]
student: { architecture: 18, width: "1", outputs: 10.5, size: [28], channels: true, init: null }
views:
  student: { crop: { scale: 0.5, ratio: [1, 2, 3] }, flip: yes, normalize: { mean: 0.5, std: [a] } }
batch: 1e2
lanes: { a: 1 }
epochs: 2024-01-01
loss: { name: kl, weight: 1 }
optimizer: { nesterov: maybe, betas: [0.9], epsilon: !special 4, momentum: !!bool yes }
schedule: cosine
