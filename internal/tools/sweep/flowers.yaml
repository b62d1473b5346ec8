# What a teacher of other classes adds to the labels of few photographs, over five folds.
job: flowers.job.yaml
seeds: 5
folds: 5
compare: mutual_information
settings:
  mutual_information: {}
  kl_pooled: { loss.0: { name: kl, features: pooled, weight: 3 } }
  labels:
    teacher: null
    views: { student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
  labels_plain8: # a wider network on fewer pixels
    student: { architecture: plain8, width: 0.5, size: 32 }
    teacher: null
    views: { student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
