name: specimen
dataset: { train: dataset, test: dataset }
batch: 12
lanes: 2
steps: 8
collapse: { used_classes: 0 }
student: { architecture: onnx, init: more/shrunk/job/start, size: 32 }
teacher: { model: more/onnx, once: true }
optimizer: { name: adamw, learning_rate: 0.01, relative: true }
evaluate: { quick: true, brief: true }
checkpoint: { every: 4, keep: 2 }
