# The job that init writes for labelled photographs, at fewer pixels and epochs.
name: stored
dataset: { train: train, test: test }
teacher: { model: "hf://facebook/dinov2-small", size: 224, quantized: true, once: true, head: { fit: true } }
student: { architecture: mobilenet_v3_large, size: 128, channels: 3, init: "hf://timm/mobilenetv3_large_100.ra_in1k", freeze: 3, freeze_norms: true }
batch: 32
lanes: 1
epochs: 5
views:
  student:
    crop: { scale: [0.5, 1], ratio: [0.75, 1.33] }
    flip: 0.5
    brightness: 0.2
    contrast: 0.2
    normalize: { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
loss:
  - { name: prior_mutual_information, weight: 10, start: { kl: 1 } }
  - { name: kl, features: logits, weight: 0.5 }
  - { name: cross_entropy, label_smoothing: 0.2, weight: 0.5 }
optimizer: { name: adamw, learning_rate: 0.002, layer_decay: 0.1, weight_decay: 0.05 }
schedule: { warmup: 0.1 }
checkpoint: { every: 1000 }
evaluate: { baselines: false, bank: 100 }
