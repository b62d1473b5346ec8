# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is answers, since the teacher has a head; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: assisted
dataset:
  train: train # 33 images of 3 classes
  assisted: true # some labels are accepted guesses, so the labels are not cross-validated
teacher:
  model: teacher # the trained network to learn from
  size: 32 # input size in pixels; it works best at the size that it was trained with
  quantized: true # runs in int8 and int16, which is faster
  head:
    fit: true # fit a classifier on its features that labels the images
    own: true # but answer by the teacher's own last layer, which did as well or better
    information: 1 # also fit it to the unlabelled images, by prior mutual information
    open: true # but not to those that seem to be of other classes
student:
  architecture: resnet20 # small and fast
  width: 0.125 # channel multiplier; wider is more accurate but slower
  size: 32 # from --set
  channels: 3 # colour
  init: start # initial weights
  draft: true # it will read large photographs at a fraction of their size, which is much faster
batch: 8 # from --set
lanes: 1 # from --set
wide_statistics: true # keeps the batch norms' small variances accurate with many lanes
views:
  student:
    shift: 0.0625 # small random shifts
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
    normalize:
      mean: [0.19508782679738562, 0.18689435572406043, 0.17678290473090277] # the normalisation that the initial weights were trained with
      std: [0.18988791125857743, 0.16708459653514132, 0.17588618898384564]
loss:
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.02 # from --set
  weight_decay: 0.05
checkpoint:
  every: 50 # steps between checkpoints; --resume continues from the last one
  keep: 2 # from --set
evaluate:
  exemplars: 0 # from --set
steps: 5 # from --set
