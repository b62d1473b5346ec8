# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# To preview the augmentations: coordinator views job.yaml
name: updated
dataset:
  train: train # 28 images of 3 classes
  test: test # 24 more, held out from training to measure accuracy
teacher:
  model: teacher # the trained network to learn from
  size: 32 # as in the old job
  kept:
    features: kept/features.npy # its features of the images that a cascade has kept, which are not computed again
    sha256: 60642b8c6a892b4d0598117429e183d94bee131fafaf2044dbfbdb4722af5e8e # their checksum; a mismatch is an error
  head:
    fit: true # fit a classifier on its features that labels the images
    open: true # but not to those that seem to be of other classes
    outliers: true # and give no class to those that are far from all labelled images
student:
  architecture: resnet10_cifar # small and fast
  width: 0.03125 # channel multiplier; wider is more accurate but slower
  size: 28 # input size in pixels; images are resized to it
  channels: 1 # the initial weights expect grey images
  init: start # initial weights
  continues: true # its classes keep their weights, and the run ends by comparing the two
batch: 8 # from --set
lanes: 1 # from --set
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
views:
  student:
    shift: 0.0625 # as in the old job
    flip: 0 # off, because orientation matters
    brightness: 0 # off, because colour matters
    contrast: 0 # off, because colour matters
    saturation: 0 # off, because colour matters
    hue: 0 # off, because colour matters
    normalize:
      mean: [0.24062291583299986] # the normalisation that the initial weights were trained with
      std: [0.34812139976245676]
  whole: false # as in the old job
loss:
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.001 # the peak, between warm-up and decay
  weight_decay: 0.05
checkpoint:
  every: 28 # from --set
  keep: 2 # from --set
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  exemplars: 0 # from --set
  best: cascade # leave the student, the teacher or a cascade of the two in the folder best
  max_mb: 5 # its size, at most
steps: 3 # from --set
