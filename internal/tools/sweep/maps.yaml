# Feature maps in place of pooled features, with the images and the training of mix in patient.yaml.
job: cifar10.job.yaml
seeds: 3
folds: 10
per_class: 200
compare: kl_30
settings:
  map_1: { epochs: 32, views.mix: 0.5, loss.0.features: map }
  map_10: { epochs: 32, views.mix: 0.5, loss.0.features: map, loss.0.weight: 10 }
  map_30: { epochs: 32, views.mix: 0.5, loss.0.features: map, loss.0.weight: 30 }

  # Their KL terms alone.
  kl_10: { epochs: 32, views.mix: 0.5, loss.0: { name: kl, features: map, weight: 30 } }
  kl_30: { epochs: 32, views.mix: 0.5, loss.0: { name: kl, features: map, weight: 90 } }

  # map_30 with groups of 32 channels, with a prior of four parts, and with a weight that rises or falls around the same mean.
  groups_of_32: { epochs: 32, views.mix: 0.5, loss.0.features: map, loss.0.weight: 30, loss.0.feature_groups: 8 }
  prior_of_4: { epochs: 32, views.mix: 0.5, loss.0.features: map, loss.0.weight: 30, loss.0.prior.groups: 4 }
  rising:
    epochs: 32
    views.mix: 0.5
    loss:
      - { name: prior_mutual_information, features: map, weight: 60, ramp: { from: 0 }, start: { kl: 0 } }
      - { name: kl, features: map, weight: 90 }
      - { name: cross_entropy, label_smoothing: 0.1 }
  falling:
    epochs: 32
    views.mix: 0.5
    loss:
      - { name: prior_mutual_information, features: map, weight: 60, ramp: { to: 0 }, start: { kl: 0 } }
      - { name: kl, features: map, weight: 90 }
      - { name: cross_entropy, label_smoothing: 0.1 }
