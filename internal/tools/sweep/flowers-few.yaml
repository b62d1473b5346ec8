# The losses of patient.yaml on a second set: 500 photographs, 64 epochs.
job: flowers-long.job.yaml
seeds: 5
folds: 5
per_class: 100
compare: mix_kl_pooled
settings:
  mix: { epochs: 64, loss.0.weight: 1 }
  mix_kl_pooled: { epochs: 64, loss.0: { name: kl, features: pooled, weight: 3 } }
  mix_kl_pooled_10: { epochs: 64, loss.0: { name: kl, features: pooled, weight: 30 } }
  mix_10: { epochs: 64, loss.0.weight: 10 }
