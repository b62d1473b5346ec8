# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is labels, since the images have classes; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: start
dataset:
  train: train # 500 images of 2 classes
  test: test # 100 more, held out from training to measure accuracy
student:
  architecture: mobilenet_v2 # small and fast
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 224 # input size in pixels; images are resized to it
  channels: 3 # colour
  init: mobilenet_v2 # initial weights
  draft: true # it will read large photographs at a fraction of their size, which is much faster
batch: 64 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
epochs: 100 # passes over the images: about 3 min at 0.2 s per step
views:
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
    normalize:
      mean: [0.485, 0.456, 0.406] # the normalisation that the initial weights were trained with
      std: [0.229, 0.224, 0.225]
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # allows for wrong labels
optimizer:
  name: adamw
  learning_rate: 0.001 # the peak, between warm-up and decay
  weight_decay: 0.05
checkpoint:
  every: 50 # steps between checkpoints; --resume continues from the last one
  metric: held_out_accuracy # measured on the held-out images at each checkpoint
  keep_best: 1 # also keep the best checkpoint; the student is always that of the last step
cooldown:
  patience: 6 # decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
