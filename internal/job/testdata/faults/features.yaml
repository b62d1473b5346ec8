name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { outputs: 10 }
epochs: 1
loss:
  - { name: cross_entropy, features: pooled }
  - { name: kl, features: pooled }
