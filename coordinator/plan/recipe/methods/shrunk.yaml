# The cut teacher learns to take the whole one's place.
# For example: `--teacher MODEL --shrink 0.5`
#
# Signed codes and their KL term fix each channel's sign and offset. Mutual information also rewards confident codes, which would make normally distributed
# features 1.29 times as long as the teacher's. The student's temperature and L2 together keep the length within 1%. Folding leaves layers whose scales
# differ fifty-fold, so the learning rate is relative.
student:
  replaces: true # its features stay in the teacher's space, so that it can take the teacher's place
  projection: false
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
    signed: true # each channel against its own negative, which loses nothing of the features
    start:
      kl: 1 # relative weight of the KL term that comes with it
    student_temperature: 0.7 # keeps the features from growing longer than the teacher's
  - name: l2 # hold the large features, whose codes are saturated
    features: pooled
    weight: 0.5
optimizer:
  name: muon # repairs the cut sooner than AdamW
  learning_rate: 0.03 # the peak, between warm-up and decay
  relative: true # that rate is relative to the scale of each layer's weights
  weight_decay: 0 # the weights are to stay near the pretrained ones
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the teacher is a classifier]
loss.kl.name: kl # match the teacher's predictions, including the unlikely classes
loss.kl.teacher_temperature: 4 # gives the unlikely classes more weight
loss.kl.student_temperature: 4
loss.kl.weight: 16 # compensates for the temperature
---
when: [the images have classes]
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
