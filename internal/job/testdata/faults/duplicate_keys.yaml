name: faces
dataset: { train: a, train: b }
epochs: 1
student:
  size: 28
name: others
student: { size: 32 }
