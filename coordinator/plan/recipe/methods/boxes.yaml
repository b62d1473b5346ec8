# YOLOX goes on from its trained heads. Large objects must be reduced to fit into a mosaic, so they get fewer. docs/boxes.md has the other reasons.
# For example: `--task boxes`, also from `--classes` or from another detector
views:
  zoom: 1.5 # the most that an image is enlarged or reduced
  turn: null
  paste: null
  mosaic: 0.5 # probability that a view is four pieces, each around an object
  mosaic_stop: 0.15 # the last steps, as a fraction of all, have none
  close_up: null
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
  learning_rate: 0.001 # the peak, between warm-up and decay
  weight_decay: 0.05
loss:
  - name: cross_entropy # learn from the annotations
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the images seem to have no top]
views.turn: true # rotate by right angles, since the images seem to have no top
---
when: [the student will see close-ups]
views.close_up: 0.15 # probability that one object fills much of a view, as in Frigate's regions
---
when: [the start finds these classes well]
views.mosaic: 0.25 # probability that a view is four pieces, each around an object
optimizer.learning_rate: 0.0002 # the peak, between warm-up and decay; it is low, since the start knows the classes
---
when: [a short job has many annotated images of small objects]
views.zoom: 1.25 # the most that an image is enlarged or reduced
views.mosaic: 0.25 # probability that a view is four pieces, each around an object
views.student.contrast: 0.1
views.student.saturation: 0.1
---
when: [the job is long]
views.zoom: 1.8 # the most that an image is enlarged or reduced
views.paste: 0.5 # probability that a piece of a labelled image is pasted in
---
when: [the job is long, some objects are small]
views.mosaic: 0.75 # probability that a view is four pieces, each around an object
---
unless: [the student is YOLOX]
views.paste: 0.5 # probability that a piece of a labelled image is pasted in
views.mosaic_stop: null
---
when: [some objects are small]
unless: [the student is YOLOX]
views.mosaic: 0.75 # probability that a view is four pieces, each around an object
---
when: [the student has the plain decoder]
views.mosaic: null
---
when: [the student labels images itself]
views.paste: 0.5 # probability that a piece of a labelled image is pasted in
loss.pseudo_labels.name: pseudo_labels # and from guesses for the other images, by the averaged student
loss.pseudo_labels.confidence: 0.5 # doubtful places are left out
loss.pseudo_labels.ramp.from: 0 # the first guesses are poor
loss.pseudo_labels.ramp.begin: 0.4 # so the student first learns from the annotations alone
loss.pseudo_labels.ramp.end: 0.5
---
when: [the student labels images itself, the teacher has a head]
loss.pseudo_labels.trust: 0.5 # the teacher's say in a guess
loss.pseudo_labels.ramp.from: 0 # the first guesses are poor
loss.pseudo_labels.ramp.begin: null
loss.pseudo_labels.ramp.end: 0.3
---
when: [a detector labels the images]
loss.pseudo_labels.name: pseudo_labels # learn from the teacher's boxes
loss.pseudo_labels.confidence: 0.5 # less certain boxes are left out; 0.5 is at each class's threshold
---
when: [a detector labels the images]
unless: [some images have labels]
loss.cross_entropy: null
