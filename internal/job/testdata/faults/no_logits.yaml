name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { outputs: 10 }
epochs: 1
loss:
  - { name: kl, features: pooled, feature_groups: 7 } # the job file does not know this width
  - { name: l2, features: pooled }
