name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { channels: 1 }
views:
  teacher: { normalize: { mean: [0.4, 0.4], std: [0.2] } }
  strength: 0.5
epochs: 1
