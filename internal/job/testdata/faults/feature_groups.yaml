name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { outputs: 12 }
epochs: 1
loss:
  - { name: prior_mutual_information, feature_groups: 5 }
  - { name: kl, feature_groups: 12 }
  - { name: kl, feature_groups: 6 }
  - { name: l2, feature_groups: 5 } # has no effect
