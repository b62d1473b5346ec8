# The teacher sees every view that the student sees.
# For example: `--teacher MODEL --start-from none`; your own classifier as `--teacher`, without labels
views:
  policy: same # the student sees the same view as the teacher
  teacher:
    crop:
      scale: [0.25, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.4 # random changes of brightness
    contrast: 0.4
    saturation: 0.4
    hue: 0.05 # slight colour changes; use 0 if the exact colour matters
loss:
  - name: prior_mutual_information # match the teacher's features
optimizer:
  name: adamw
  learning_rate: 0.001 # the peak, between warm-up and decay
  weight_decay: 0.05
---
when: [the images have classes]
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
---
when: [the teacher has learned these classes]
loss.prior_mutual_information.features: map # at each position of the feature map, not only pooled
loss.prior_mutual_information.weight: 10 # the teacher has proved good at your classes, so it counts more than the labels
---
when: [the teacher is a classifier]
unless: [the images have classes]
loss.kl.name: kl # match the teacher's predictions, including the unlikely classes
loss.kl.teacher_temperature: 4 # gives the unlikely classes more weight
loss.kl.student_temperature: 4
loss.kl.weight: 16 # compensates for the temperature
loss.prior_mutual_information.name: prior_mutual_information # match the teacher's features, which say more than its classes
