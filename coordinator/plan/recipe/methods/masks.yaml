# A decoder learns the masks. docs/masks.md has the reasons.
# For example: `--task masks`
views:
  zoom: 1.5 # the most that an image is enlarged or reduced
  turn: null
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
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the images seem to have no top]
views.turn: true # rotate by right angles, since the images seem to have no top
---
when: [the student labels images itself]
loss.pseudo_labels.name: pseudo_labels # and from guesses for the other images, by the averaged student
loss.pseudo_labels.confidence: 0.6 # doubtful places are left out
loss.pseudo_labels.ramp.from: 0 # the first guesses are poor
loss.pseudo_labels.ramp.begin: 0.4 # so the student first learns from the annotations alone
loss.pseudo_labels.ramp.end: 0.5
---
when: [the student labels images itself, the teacher has a head]
loss.pseudo_labels.trust: 0.5 # the teacher's say in a guess
loss.pseudo_labels.ramp.from: 0 # the first guesses are poor
