name: faces
dataset: { train: faces }
epochs: 1
gradient_bits: 4
