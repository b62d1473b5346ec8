name: faces
dataset: { train: faces }
teacher: { model: teacher }
student: { projection: false }
epochs: 1
loss:
  - { features: map }
