name: faces
  dataset: a
