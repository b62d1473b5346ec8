# The job that train writes for labelled photographs and a strong teacher, at fewer pixels and epochs.
name: stored
dataset: { train: train, test: test }
teacher: { model: "hf://google/siglip-base-patch16-224", size: 224, quantized: true, once: true, patches: 256, head: { fit: true } }
student:
  { architecture: mobilenet_v3_large, size: 160, train_size: 128, channels: 3, init: "hf://timm/mobilenetv3_large_100.ra_in1k", freeze: 3, freeze_norms: true }
batch: 32
lanes: 1
epochs: 12
views:
  whole: true
  student:
    crop: { scale: [0.5, 1], ratio: [0.75, 1.33] }
    flip: 0.5
    brightness: 0.2
    contrast: 0.2
    normalize: { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
loss:
  - { name: cosine, features: map, standardize: false, weight: 10 }
  - { name: kl, features: logits, teacher_temperature: 2, student_temperature: 2, weight: 4 }
  - { name: cross_entropy, label_smoothing: 0.2, weight: 0.3 }
optimizer: { name: muon, learning_rate: 0.14, relative: true, weight_decay: 0.05 }
schedule: { warmup: 0.1 }
checkpoint: { every: 1000 }
evaluate: { baselines: false, bank: 100, quick: true, brief: true }
