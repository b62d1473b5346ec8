name: patches
dataset: { train: train }
teacher: { model: teacher, patches: 64 }
student: { architecture: resnet18 }
batch: 4096
steps: 10
loss:
  - { features: map }
  - { name: contrastive }
  - { name: contrastive, features: logits }
