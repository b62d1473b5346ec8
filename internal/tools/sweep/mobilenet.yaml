# The finalists: all of CIFAR-10, measured on its test images. Without a teacher there is time for more epochs.
job: mobilenet.job.yaml
seeds: 3
compare: labels
settings:
  taught: {}
  labels: { epochs: 12, teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }

  # A better teacher: a published ResNet56 for CIFAR-10, which --teacher names, gets used to the JPEGs.
  resnet56:
    teacher: null
    student: { architecture: resnet56, size: 32 }
    student.init: "{teacher}"
    epochs: 3
    views: { student: { shift: 0.0625, flip: 0.5, normalize: { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] } } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
    optimizer: { name: adamw, learning_rate: 0.001 }
  better: { taught_by: resnet56, loss.0.features: map, loss.0.weight: 30 }

  # In less than half the time.
  short: { epochs: 4, views.repeat: 2, loss.0.features: map }
  short_labels: { epochs: 5, teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }
