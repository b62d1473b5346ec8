name: faces
dataset: { train: faces }
teacher: { model: teacher }
epochs: 1
loss:
  - { features: map }
  - { name: l2, features: pooled }
