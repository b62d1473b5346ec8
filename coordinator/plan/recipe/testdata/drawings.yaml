# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is labels, since the images have classes; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: drawings
dataset:
  train: train # 60 images of 2 classes
  test: test # 15 more, held out from training to measure accuracy
student:
  architecture: plain8 # for small images: yours have about 32 pixels
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 32 # input size in pixels; images are resized to it
  channels: 1 # all images are grey
  draft: true # it will read large photographs at a fraction of their size, which is much faster
batch: 8 # images per step
lanes: 1 # parts of each batch, which workers and threads compute in parallel
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
epochs: 300 # passes over the images: about 7 min at 0.2 s per step
views:
  background: white # colour behind transparent areas
  levels: [0, 4100] # the values mapped to black and white in images with more than 8 bits
  student:
    shift: 0.0625 # small random shifts
    flip: 0 # off, because orientation matters
    normalize:
      mean: [0.85745] # computed from your images
      std: [0.35]
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # allows for wrong labels
optimizer:
  name: muon # works best from random weights
  learning_rate: 0.04 # the peak, between warm-up and decay
  weight_decay: 0.05
checkpoint:
  every: 105 # steps between checkpoints; --resume continues from the last one
  metric: held_out_accuracy # measured on the held-out images at each checkpoint
  keep_best: 1 # also keep the best checkpoint; the student is always that of the last step
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
