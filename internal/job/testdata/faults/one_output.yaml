name: faces
dataset: { train: faces }
student: { outputs: 1 }
epochs: 1
