# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is pooled-features, since the teacher's features are stored; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
name: labelled
dataset:
  train: train # 1200 images of 12 classes
  test: test # 200 more, held out from training to measure accuracy
teacher:
  model: teacher # the trained network to learn from
  size: 224 # input size in pixels; it works best at the size that it was trained with
  once: true # extract its features before training, and store them for the student to learn
  head:
    fit: true # fit a classifier on its features that labels the images
    information: 1 # also fit it to the unlabelled images, by prior mutual information
student:
  architecture: mobilenet_v3_large # small and fast
  width: 1 # channel multiplier; wider is more accurate but slower
  size: 320 # input size in pixels; images are resized to it
  train_size: 256 # of its views in training, which are crops and so need fewer
  channels: 3 # colour
  init: start # initial weights
  draft: true # it will read large photographs at a fraction of their size, which is much faster
  freeze: 3 # number of early stages to freeze, which speeds up training
  freeze_norms: true # keep the pretrained batch norm statistics
  zero_classifier: true # the new last layer starts at zero, which spares the pretrained features
  solve: 3000 # images, at most, to which the last layer is fitted again in the end, at their full size
  half_every: 4 # one step in so many sees half the size, which trains the quick student
  choose_size: true # the input has only train_size if the held-out images show that more pixels change nothing
batch: 32 # images per step
lanes: 2 # parts of each batch, which workers and threads compute in parallel
epochs: 100 # passes over the images: about 11 min at 0.18 s per step
views:
  student:
    crop:
      scale: [0.5, 1] # random crops
      ratio: [0.75, 1.33]
    flip: 0.5 # probability of a horizontal flip; use 0 if left and right matter
    brightness: 0.2 # random changes of brightness
    contrast: 0.2
loss:
  - name: prior_mutual_information # match the teacher's stored features
    start:
      kl: 1 # relative weight of the KL term that comes with it
    weight: 10
  - name: kl # match the teacher's predictions, which include the labels
    features: logits
    teacher_temperature: 2 # gives the unlikely classes more weight
    student_temperature: 2
    weight: 4 # compensates for the temperature
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # allows for wrong labels
    weight: 0.3
optimizer:
  name: muon # learns fine differences sooner than AdamW
  learning_rate: 0.06 # the peak, between warm-up and decay
  relative: true # that rate is relative to the scale of each layer's weights
  weight_decay: 0.05
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
checkpoint:
  every: 462 # steps between checkpoints; --resume continues from the last one
  metric: held_out_accuracy # measured on the held-out images at each checkpoint
  keep_best: 1 # also keep the best checkpoint; the student is always that of the last step
cooldown:
  patience: 6 # decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs
evaluate:
  quick: true # evaluate on a sample at the end, which takes a minute instead of many
  brief: true # and leave further metrics to worker eval
  bank: 2000 # training images in that sample
  exemplars: 20 # images per class that the run keeps, so that coordinator update works without the others
  quick_student: true # the student answers easy images from a quarter of the pixels, if that changes hardly any answer
