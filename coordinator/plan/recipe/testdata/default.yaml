# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is answers, since the teacher has a head; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: default
dataset:
  train: train # 1500 images of 12 classes
  test: test # 200 more, held out from training to measure accuracy
teacher:
  model: teacher # the trained network to learn from
  size: 224 # input size in pixels; it works best at the size that it was trained with
  head:
    fit: true # fit a classifier on its features that labels the images
    information: 1 # also fit it to the unlabelled images, by prior mutual information
    open: true # but not to those that seem to be of other classes
    labelled: 100 # labelled images that it has time to process
student:
  architecture: mobilenet_v3_large # small and fast
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 224 # input size in pixels; images are resized to it
  channels: 3 # colour
  init: start # initial weights
  draft: true # it will read large photographs at a fraction of their size, which is much faster
  freeze: 3 # number of early stages to freeze, which speeds up training
  freeze_norms: true # keep the pretrained batch norm statistics
batch: 32 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
epochs: 100 # passes over the images: about 16 min at 0.2 s per step
views:
  whole: true # the images are far from square, so resize them instead of cropping
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.0006 # the peak, between warm-up and decay
  weight_decay: 0.05
  layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
checkpoint:
  every: 575 # steps between checkpoints; --resume continues from the last one
  metric: held_out_accuracy # measured on the held-out images at each checkpoint
  keep_best: 1 # also keep the best checkpoint; the student is always that of the last step
cooldown:
  patience: 6 # decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  bank: 2000 # training images in that sample
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
  quick_student: true # the student answers easy images from a quarter of the pixels, if that changes hardly any answer
