# The finalist for the flowers, whose blurred images need no more than 32 pixels.
name: flowers
dataset:
  train: flowers/train
  test: flowers/test
teacher:
  model: mobilenet_v2
  size: 128
student:
  architecture: plain8
  width: 0.5
  size: 32
batch: 64
lanes: 2
epochs: 45
views:
  policy: same
  mix: 0.5
  teacher:
    crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }
    flip: 0.5
    brightness: 0.4
    contrast: 0.4
    saturation: 0.4
    hue: 0.05
loss:
  - { name: prior_mutual_information, weight: 3 }
  - { name: cross_entropy, label_smoothing: 0.1 }
optimizer: { name: muon, learning_rate: 0.04, weight_decay: 0.05 }
checkpoint: { every: 500, keep: 1 }
evaluate: { baselines: false, bank: 500 }
