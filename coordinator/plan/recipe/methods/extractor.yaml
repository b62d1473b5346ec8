# The student has no classifier, and learns only the teacher's stored features.
# For example: images without labels or `--classes`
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
