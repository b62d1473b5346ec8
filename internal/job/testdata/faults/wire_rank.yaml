name: faces
dataset: { train: faces }
epochs: 1
gradient_rank: 12
wire: int16
