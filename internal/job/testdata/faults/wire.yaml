name: faces
dataset: { train: faces }
epochs: 1
batch: 259
lanes: 259
wire: int16
