name: &name faces
dataset: { train: *name }
teacher: &t { model: teacher }
views:
  teacher: &view { rotate: 5 }
  student:
    <<: *view
    crop: { scale: &s [0.5, 1], ratio: *s }
    occlude: { scale: [*name, 1] }
loss: [*t]
*name : faces
epochs: 1
