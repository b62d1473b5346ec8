name: faces
dataset: { train: faces }
teacher: { model: teacher }
epochs: 1
loss:
  - { name: kl, ramp: { from: 0, to: 0 } }
  - { name: l2, weight: 0, ramp: { from: 0, begin: 1 } }
  - { name: cosine, ramp: { from: 0, to: 0, begin: 0.5, end: 0.5 } }
