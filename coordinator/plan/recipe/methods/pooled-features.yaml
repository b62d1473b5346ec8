# The student learns the teacher's pooled features by prior mutual information, and the answers of its head.
# For example: classes, if DINOv2 wins; updates, the studio and `--integer` with either teacher
#
# A weight of 30 and a projection that is fitted beforehand add nothing. The projection starts at zero, since a random one ruins MobileNetV3-Small.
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
    weight: 10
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
loss.kl.teacher_temperature: 2 # gives the unlikely classes more weight
loss.kl.student_temperature: 2
loss.kl.weight: 4 # compensates for the temperature
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
loss.cross_entropy.weight: 0.3
---
when: [the teacher is weak]
loss.prior_mutual_information.weight: 2 # low, because they predict your labels little better than the student's own
---
when: [the teacher is weak, all images have labels]
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
loss.cross_entropy.weight: null
loss.kl: null
---
unless: [the teacher has a head]
loss.kl: null
---
when: [the images have classes]
unless: [the teacher has a head]
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
loss.cross_entropy.weight: null
