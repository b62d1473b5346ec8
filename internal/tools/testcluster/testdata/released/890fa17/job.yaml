name: specimen
dataset: { train: dataset, test: dataset }
student: { architecture: resnet10_cifar, width: 0.015625, size: 28, channels: 1 }
batch: 12
lanes: 2
steps: 8
optimizer: { name: adamw, learning_rate: 0.01 }
collapse: { used_classes: 0 }
teacher: { model: teacher }
wire: int16
average: { decay: 0.9 }
checkpoint: { every: 4, keep: 2 }
