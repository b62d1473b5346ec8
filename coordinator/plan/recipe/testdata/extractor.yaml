# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is extractor, since the student has no classifier; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: extractor
dataset:
  train: train # 1500 images, without labels
  test: test # 75 more, held out from training to measure accuracy
teacher:
  model: teacher # the trained network to learn from
  size: 224 # input size in pixels; it works best at the size that it was trained with
  once: true # extract its features before training, and store them for the student to learn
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
epochs: 100 # passes over the images: about 10 min at 0.12 s per step
views:
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: prior_mutual_information # match the teacher's stored features
    start:
      kl: 1 # relative weight of the KL term that comes with it
optimizer:
  name: adamw
  learning_rate: 0.002 # the peak, between warm-up and decay
  weight_decay: 0.05
  layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
checkpoint:
  every: 575 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
