# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is masks, since the task is masks or boxes; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: masks
task: masks
dataset:
  train: train # 367 images, 5 of them labelled
teacher:
  model: teacher # the trained network to learn from
  size: 448 # input size in pixels; more give it more patches, and take longer
  head:
    fit: true # fit a classifier on its features that labels the images
student:
  architecture: mobilenet_v3_large # small and fast
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 256 # side of the square crops that it is trained on, in pixels
  resize: 352 # images are resized to this shorter side; raise it if small objects are missed
  aspect: 1.333 # their usual width / height, which exports take
  decoder: 4 # stride of its output map
  channels: 3 # colour
  init: start # initial weights
  draft: true # it will read large photographs at a fraction of their size, which is much faster
  freeze: 2 # number of early stages to freeze, which speeds up training
  freeze_norms: true # keep the pretrained batch norm statistics
batch: 16 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
steps: 8100 # about 27 min at 0.2 s per step
views:
  zoom: 1.5 # the most that an image is enlarged or reduced
  paste: 0.5 # probability that a piece of a labelled image is pasted in
  student:
    flip: 0.5 # use 0 if left and right matter
    brightness: 0.4 # random changes of brightness
    contrast: 0.4
    saturation: 0.4
    hue: 0.03 # slight colour changes; use 0 if the exact colour matters
average:
  decay: 0.9999 # the student is a moving average of the weights
  warmup: true # over the last ninth of the steps so far, so that guesses drift no further in a long job
optimizer:
  clip_norm: 5
  name: adamw
  learning_rate: 0.002 # the peak, between warm-up and decay
  weight_decay: 0.05
  layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
loss:
  - name: cross_entropy # learn from the annotations
    balance: 0.3 # small classes count more
  - name: pseudo_labels # and from guesses for the other images, by the averaged student
    confidence: 0.6 # doubtful places are left out
    trust: 0.5 # the teacher's say in a guess
    ramp:
      from: 0 # the first guesses are poor
      begin: 0.4 # so the student first learns from the annotations alone
      end: 0.5
collapse:
  used_classes: 0 # off, since one class may rightly fill a batch
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
checkpoint:
  every: 1000 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
