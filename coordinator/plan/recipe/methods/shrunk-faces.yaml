# The cut teacher learns to take the whole one's place, also on poor photographs of faces.
# For example: `--faces`
#
# In short runs of MobileFaceNet, backdrops raised the cosine with the teacher from 0.859 to 0.868. Degrading cost 0.004 on clean faces, and gained 0.01 to
# 0.03 on poor ones. Backdrops for the student alone do great harm, because a teacher's features depend on a face's surroundings.
student:
  replaces: true # its features stay in the teacher's space, so that it can take the teacher's place
  projection: false
views:
  policy: nested # the student sees the teacher's view, with further changes
  teacher:
    flip: 0.5 # probability of a horizontal flip
    shift: 0.02 # slight shifts, which keep the alignment
    degrade:
      backdrop: 0.7 # share of the faces that get other surroundings
  student:
    degrade: {tiny: 0.03, grey: 0.03, dark: 0.03, mask: 0.02, backdrop: 0} # shares of poor photographs; more of them cost accuracy on good ones
    brightness: 0.3 # random changes of light
    contrast: 0.3
    saturation: 0.3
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
