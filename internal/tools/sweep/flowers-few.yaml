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
  labels:
    epochs: 64
    teacher: null
    views: { mix: 0.5, student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]

  # The teacher's map, and that of the teacher after it has learnt these classes.
  map_10: { epochs: 64, loss.0.weight: 10, loss.0.features: map }
  tuned:
    teacher: null
    student: { architecture: mobilenet_v2, width: 0.35, size: 128 }
    student.init: "{teacher}"
    epochs: 40
    views: { student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    views.student.normalize: { mean: [0.5, 0.5, 0.5], std: [0.5, 0.5, 0.5] }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
    optimizer: { name: adamw, learning_rate: 0.001, weight_decay: 0.05 }
  tuned_map_10: { epochs: 64, taught_by: tuned, teacher.int8: true, loss.0.weight: 10, loss.0.features: map }
  tuned_kl_10: { epochs: 64, taught_by: tuned, teacher.int8: true, loss.0: { name: kl, features: map, weight: 30 } }
