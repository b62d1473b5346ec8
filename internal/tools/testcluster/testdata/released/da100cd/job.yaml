name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }
gradient_bits: 8
teacher: { model: teacher, once: true, patches: 2, store: features, head: { fit: true, outliers: true } }
views: { stored: true, repeat: 2, teacher: { crop: { scale: [0.5, 1] }, flip: 0.5 } }
loss: [{ name: cosine, features: map }, { name: contrastive, weight: 0.3 }, { name: kl, features: logits }]
optimizer: { name: muon, learning_rate: 0.01 }
evaluate: { quick: true, brief: true }
checkpoint: { every: 4, keep: 2 }
