# A plain fine-tune.
# For example: `--teacher none`; all labels and a teacher that is weak or too slow
views:
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # allows for wrong labels
optimizer:
  name: muon # learns fine differences sooner than AdamW
  learning_rate: 0.06 # the peak, between warm-up and decay
  relative: true # that rate is relative to the scale of each layer's weights
  weight_decay: 0.05
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the default student has ample images]
loss.contrastive.name: contrastive # draw the features of one class together, for search and galleries
loss.contrastive.weight: 0.3
