name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: resnet20, width: 0.125, size: 32, init: more/trained/job/start }
gradient_rank: 2
projection_rank: 2
teacher: { model: more/trained/job/teacher, size: 56, once: true, head: { fit: true, balance: 0.5 }, second: { model: teacher } }
loss: [{ name: prior_mutual_information, features: pooled }, { name: kl, features: logits }]
optimizer: { name: adamw, learning_rate: 0.01, layer_decay: 0.5 }
cooldown: { patience: 10, every: 2, shared: true }
evaluate: { quick: true, brief: true, exemplars: 2 }
checkpoint: { every: 4, keep: 2 }
