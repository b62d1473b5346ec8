# Each cell of the student's last map learns the teacher's patches under it. The student also learns the answers of the teacher's head.
# For example: classes, if SigLIP wins the race; `--classes`
teacher:
  patches: 256 # also store its patch features, and teach so many of their principal components
views:
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: cosine # match the teacher's patch features
    features: map # each cell of the student's last map learns the patches under it
    standardize: false # the components are scaled already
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
when: [all images have labels]
loss.kl.teacher_temperature: 2 # gives the unlikely classes more weight
loss.kl.student_temperature: 2
loss.kl.weight: 4 # compensates for the temperature
loss.cross_entropy.name: cross_entropy # learn from the labels
loss.cross_entropy.label_smoothing: 0.1 # allows for wrong labels
loss.cross_entropy.weight: 0.3
