name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: resnet20, width: 0.125, size: 28, channels: 1, draft: true }
views: { student: { warp: 0.4 } }
teacher: { model: teacher, once: true, head: { fit: true, own: true } }
loss: [{ name: kl, features: logits }]
optimizer: { name: adamw, learning_rate: 0.01 }
evaluate: { quick: true, brief: true, min_recall: disc=0.5 }
checkpoint: { every: 4, keep: 2 }
