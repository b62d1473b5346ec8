# For tags and numbers. The views show the whole image, since any part may count.
# For example: `--task tags`, `--task number`
views:
  student:
    flip: 0.5 # use 0 if left and right matter; a crop could cut off what is labelled
loss:
  - name: prior_mutual_information # match the teacher's stored features
    start:
      kl: 1 # relative weight of the KL term that comes with it
    weight: 10
  - name: cross_entropy # learn from the labels
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.002 # the peak, between warm-up and decay
  weight_decay: 0.05
  layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the labels do not depend on light]
views.student.brightness: 0.2 # random changes of brightness
views.student.contrast: 0.2
---
when: [the job has a teacher]
collapse.used_classes: 0 # off, since a few frequent labels may rightly fill a batch
---
when: [the teacher is weak]
loss.prior_mutual_information.weight: 2 # low, because they predict your labels little better than the student's own
---
unless: [the teacher's features are stored]
loss.prior_mutual_information: null
---
when: [the teacher runs in every step]
loss.prior_mutual_information.name: prior_mutual_information # match the teacher's features
---
unless: [the teacher has a head]
loss.kl: null
---
unless: [some images have labels]
loss.cross_entropy: null
