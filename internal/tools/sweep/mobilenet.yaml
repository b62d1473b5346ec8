# The finalists: all of CIFAR-10, measured on its test pictures. Without a teacher there is time for more epochs.
job: mobilenet.job.yaml
seeds: 3
compare: labels
settings:
  taught: {}
  longer: { epochs: 14 } # for the teacher that resnet56.job.yaml makes
  labels: { epochs: 12, teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }
