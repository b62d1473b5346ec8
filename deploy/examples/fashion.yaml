# Distil a MobileNetV2 from a small ResNet on 6,000 real images of Fashion-MNIST. The tests use this job; demo.yaml gives a better student.
# Every key and its default: docs/job.md
name: fashion
seed: 1

dataset:
  train: fashion-mnist/train # 6,000 images, 600 of each class
  test: fashion-mnist/test # 1,000 held-out images, for the k-NN accuracy at the end

teacher:
  model: fashion-teacher # trained on labels by fashion-teacher.yaml

student:
  architecture: mobilenet_v2_cifar
  width: 0.25
  size: 28
  channels: 1

batch: 128
lanes: 8
epochs: 10

views:
  teacher: # mild augmentation
    crop: { scale: [0.9, 1.0], ratio: [0.95, 1.05] }
    flip: 0.5
    rotate: 3
    brightness: 0.1
  student: # the same operations, stronger
    crop: { scale: [0.7, 1.0], ratio: [0.85, 1.18] }
    flip: 0.5
    rotate: 8
    brightness: 0.3
    occlude: { probability: 0.25, scale: [0.02, 0.15] }

# Mutual information of pooled features in groups of 8 channels, plus a KL term of constant weight. This is the default loss,
# except that the default posterior is mixture. docs/loss.md compares the alternatives.
loss:
  - name: prior_mutual_information
    features: pooled
    joint: product
    posterior: conditional
    prior: { update: natural }
    start: { kl: 3, hold: true }

optimizer: { name: adamw, learning_rate: 0.01, weight_decay: 0.01 }
schedule: { name: cosine, warmup: 0.05 }
checkpoint: { every: 100, keep: 3 }
