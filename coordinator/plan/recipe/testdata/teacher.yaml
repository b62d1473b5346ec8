# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is live-teacher, since the teacher runs in every step; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: teacher
dataset:
  train: train # 5000 images, without labels
teacher:
  model: resnet18 # the trained network to learn from
  size: 224 # input size in pixels; it works best at the size that it was trained with
  quantized: true # runs in int8 and int16, which is faster
student:
  architecture: resnet10 # small and fast
  width: 0.5 # channel multiplier; wider is more accurate but slower
  size: 128 # input size in pixels; images are resized to it
  channels: 3 # colour
  draft: true # it will read large photographs at a fraction of their size, which is much faster
batch: 64 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
epochs: 103 # passes over the images: about 27 min at 0.2 s per step
views:
  policy: same # the student sees the same view as the teacher
  teacher:
    crop:
      scale: [0.25, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.4 # random changes of brightness
    contrast: 0.4
    saturation: 0.4
    hue: 0.05 # slight colour changes; use 0 if the exact colour matters
  mix: 0.5 # blends pairs of images, so that a long run keeps giving the teacher new inputs
loss:
  - name: prior_mutual_information # match the teacher's features
optimizer:
  name: muon # works best from random weights
  learning_rate: 0.04 # the peak, between warm-up and decay
  weight_decay: 0.05
checkpoint:
  every: 401 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
