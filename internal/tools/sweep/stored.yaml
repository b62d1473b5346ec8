# What each part of the default loss gains.
job: stored.job.yaml
seeds: 3
folds: 3
compare: labels
settings:
  labels: { teacher: null, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }
  answers: { loss: [{ name: kl, features: logits }] }
  l2: { loss.0: { name: l2, features: pooled, weight: 4 } }
  kl: { loss.0: { name: kl, features: pooled, weight: 10 } }
  fixed_prior: { loss.0.prior.update: none, collapse.used_classes: 0 }
  default: {}
