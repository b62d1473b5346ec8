name: cats
dataset: { train: cats }
student: { decoder: 8 }
views: { paste: 0.5 }
steps: 10
loss:
  - { name: cross_entropy }
  - { name: pseudo_labels }
