name: faces
dataset: { train: faces }
epochs: 1
loss: []
