seed: 4
dataset:
  test: faces
teacher: {}
views:
  student:
    normalize: {}
