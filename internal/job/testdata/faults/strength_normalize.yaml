# Derived values have no faults of their own.
name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { channels: 1 }
views:
  strength: 2
  teacher: { rotate: 999, crop: { ratio: [0, 0] }, normalize: { mean: [0.4, 0.4], std: [0.2] } }
epochs: 1
