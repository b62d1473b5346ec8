name: faces
dataset: { train: faces/train }
teacher: { model: faces-teacher }
epochs: 20
