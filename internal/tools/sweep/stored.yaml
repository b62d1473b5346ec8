# What each part of the default loss gains.
job: stored.job.yaml
seeds: 3
folds: 3
compare: labels
settings:
  labels:
    teacher: null
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
    views.stored: false
    views.mix: 0
    views.student.crop.scale: [0.5, 1]
  answers:
    loss:
      - { name: kl, features: logits, teacher_temperature: 2, student_temperature: 2, weight: 4 }
      - { name: cross_entropy, label_smoothing: 0.2, weight: 0.1 }
  l2: { loss.0: { name: l2, features: pooled, weight: 16 } }
  kl: { loss.0: { name: kl, features: pooled, weight: 80 } }
  fixed_prior: { loss.0.prior.update: none, collapse.used_classes: 0 }
  default: {}
