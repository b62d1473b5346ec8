name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: plain8, width: 0.125, size: 28, channels: 1, init: more/made/start, freeze: 1, freeze_norms: true }
teacher: { model: more/made/teacher, size: 56, quantized: true, head: { fit: true, information: 1 }, store: features }
views: { whole: true, background: black, levels: [1000, 4060] }
loss: [{ name: kl, features: logits }]
optimizer: { name: adamw, learning_rate: 0.0003 }
evaluate: { quick: true }
checkpoint: { every: 4, keep: 2 }
