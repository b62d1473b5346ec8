name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }
teacher: { model: teacher, once: true, head: { fit: true, label_prior: true } }
loss: [{ name: kl, features: logits }, { name: cross_entropy, label_prior: true }]
optimizer: { name: adamw, learning_rate: 0.01 }
evaluate: { quick: true, brief: true }
checkpoint: { every: 4, keep: 2 }
