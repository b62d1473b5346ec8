# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# To preview the augmentations: coordinator views job.yaml
name: job
task: boxes
dataset:
  train: train # 20 images, 3 of them labelled
student:
  architecture: resnet10 # small and fast
  width: 0.5 # channel multiplier; wider is more accurate but slower
  size: 64 # side of the square crops that it is trained on, in pixels
  resize: 64 # images are resized to this shorter side; raise it if small objects are missed
  aspect: 1 # their usual width / height, which exports take
  decoder: 8 # stride of its output map
  channels: 3 # colour
batch: 16 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
steps: 104 # about 1 min at 0.1 s per step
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
  name: muon # works best from random weights
  learning_rate: 0.01 # the peak, between warm-up and decay
  weight_decay: 0.05
loss:
  - name: cross_entropy # learn from the annotations
  - name: pseudo_labels # and from guesses for the other images, by the averaged student
    confidence: 0.5 # doubtful places are left out
    ramp:
      from: 0 # the first guesses are poor
      begin: 0.4 # so the student first learns from the annotations alone
      end: 0.5
checkpoint:
  every: 50 # steps between checkpoints; --resume continues from the last one
evaluate:
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
