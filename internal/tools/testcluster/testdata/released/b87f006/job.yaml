name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }
optimizer: { name: muon }
teacher: { model: more/teacher, int8: true, size: 28 }
views: { policy: same, repeat: 2, teacher: { shift: 0.0625, contrast: 0.4 } }
loss: [{ name: prior_mutual_information, features: map }, { name: cross_entropy, balance: 0.5 }]
schedule: { name: constant }
plateau: { patience: 10, every: 2 }
evaluate: { quick: true }
checkpoint: { every: 4, keep: 2, keep_best: 1, metric: held_out_accuracy }
