# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is labels, since the images have classes; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: cluster
dataset:
  train: train # 48000 images of 10 classes
  test: test # 2000 more, held out from training to measure accuracy
student:
  architecture: plain8 # for small images: yours have about 32 pixels
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 32 # input size in pixels; images are resized to it
  channels: 3 # colour
  draft: true # it will read large photographs at a fraction of their size, which is much faster
batch: 48 # images per step
lanes: 3 # parts of each batch, which workers and threads compute in parallel
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
epochs: 27 # passes over the images: about 27 min at 0.058 s per step
views:
  student:
    shift: 0.0625 # small random shifts
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # allows for wrong labels
optimizer:
  name: muon # works best from random weights
  learning_rate: 0.04 # the peak, between warm-up and decay
  weight_decay: 0.05
checkpoint:
  every: 1000 # steps between checkpoints; --resume continues from the last one
cooldown:
  patience: 6 # decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs
  shared: true # each worker scores a part of them
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
