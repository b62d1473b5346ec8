# The finalists: all of CIFAR-10, measured on its test pictures. Without a teacher there is time for more epochs.
job: mobilenet.job.yaml
seeds: 3
compare: labels
settings:
  taught: {}
  labels: { epochs: 12, teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }
