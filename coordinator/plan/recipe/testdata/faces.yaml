# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is faces, since the images are faces; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: faces
dataset:
  train: train # 6000 images, without labels
  faces: true # they are faces, aligned for the teacher; the student remembers how
teacher:
  model: teacher # the trained network to learn from
  size: 150 # input size in pixels, at which the faces were aligned
  once: true # extract its features before training, and store them for the student to learn
student:
  architecture: mobilenet_v3_large # small and fast
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 112 # input size in pixels; images are resized to it
  channels: 3 # colour
  init: start # initial weights
batch: 128 # images per step
lanes: 8 # parts of each batch, which workers and threads compute in parallel
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
epochs: 100 # passes over the images: about 6 min at 0.077 s per step
views:
  student:
    flip: 0.5 # probability of a horizontal flip
    shift: 0.02 # slight shifts, which keep the alignment
    brightness: 0.3 # random changes of light
    contrast: 0.3
    saturation: 0.3
loss:
  - name: prior_mutual_information # match the teacher's features
    signed: true # each channel against its own negative, which loses nothing of the features
    start:
      kl: 1 # relative weight of the KL term that comes with it
optimizer:
  name: adamw
  learning_rate: 0.008 # the peak, between warm-up and decay; 0.004 for a batch of 32, scaled by the square root of the batch size
  weight_decay: 0.05
  betas: [0.8, 0.95] # a short memory suits few steps
schedule:
  warmup: 0.2 # fraction of the steps in which the learning rate rises; long, since they are few
checkpoint:
  every: 230 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
