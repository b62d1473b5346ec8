# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is targets, since the task is not classes; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: tags
task: tags
dataset:
  train: train # 1200 images, 50 of them labelled
teacher:
  model: teacher # the trained network to learn from
  size: 224 # input size in pixels; it works best at the size that it was trained with
  once: true # extract its features before training, and store them for the student to learn
  head:
    fit: true # fit a classifier on its features that labels the images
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
epochs: 100 # passes over the images: about 13 min at 0.21 s per step
views:
  whole: true # resize the images instead of cropping them, since any part may count
  student:
    flip: 0.5 # use 0 if left and right matter; a crop could cut off what is labelled
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: prior_mutual_information # match the teacher's stored features
    start:
      kl: 1 # relative weight of the KL term that comes with it
    weight: 10
  - name: cross_entropy # learn from the labels
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.002 # the peak, between warm-up and decay
  weight_decay: 0.05
  layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
collapse:
  used_classes: 0 # off, since a few frequent labels may rightly fill a batch
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
checkpoint:
  every: 462 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
