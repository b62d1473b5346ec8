# A long training with mixup on few photographs, over five folds.
job: flowers-long.job.yaml
seeds: 5
folds: 5
compare: mutual_information
settings:
  mutual_information: {}
  labels:
    teacher: null
    views: { mix: 0.5, student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
  teacher_tuned: # what the teacher, a MobileNetV2 from Keras, reaches when it learns the labels itself
    teacher: null
    student: { architecture: mobilenet_v2, width: 0.35, size: 128 }
    student.init: "{teacher}"
    epochs: 15
    views: { student: { crop: { scale: [0.25, 1], ratio: [0.75, 1.33] }, flip: 0.5, brightness: 0.4, contrast: 0.4, saturation: 0.4, hue: 0.05 } }
    views.student.normalize: { mean: [0.5, 0.5, 0.5], std: [0.5, 0.5, 0.5] }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
    optimizer: { name: adamw, learning_rate: 0.001, weight_decay: 0.05 }
