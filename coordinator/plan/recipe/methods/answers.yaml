# The student learns only the answers of the teacher's head.
# For example: classes, if the teacher has no time for all labelled images; `--start-from none --unlabelled DIR`
views:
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
  name: muon # learns fine differences sooner than AdamW
  learning_rate: 0.06 # the peak, between warm-up and decay
  relative: true # that rate is relative to the scale of each layer's weights
  weight_decay: 0.05
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [all images have labels, the student is fine-tuned]
loss.kl.weight: 0.5
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
loss.cross_entropy.weight: 0.5
