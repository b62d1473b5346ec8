name: cells
task: boxes
dataset: { train: cells }
student: { size: 200, decoder: 8, outputs: 3 }
views: { mix: 0.2, student: { rotate: 10 } }
steps: 10
loss:
  - { name: cross_entropy }
  - { name: pseudo_labels }
  - { name: cross_entropy }
