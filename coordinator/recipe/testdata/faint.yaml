# Made by coordinator init. It is an ordinary job: change what you like. docs/job.md has all keys.
# See what the student sees: coordinator views job.yaml
name: faint
dataset:
  train: train # 500 pictures of 2 classes
  test: test # 100 more, which training never sees: accuracies are measured with them
teacher:
  model: teacher # the trained network to learn from
  size: 224 # pixels; those that it was trained with suit it best
  head:
    fit: true # it sees each picture once, and a classifier on its features gives the answers
    information: 1 # the unlabelled pictures help to fit it, by their prior mutual information
student:
  architecture: resnet18 # small and fast
  width: 1 # share of the channels; more learns more and takes longer
  size: 224 # pixels; pictures are resized to it
  channels: 1 # the weights to start from take grey pictures
  init: start # weights to start from
  freeze: 3 # first stages that stay as they are, which makes steps faster
  freeze_norms: true # batch norms keep their statistics, and with them what the weights know
batch: 32 # pictures of a step
lanes: 2 # parts of a step, which workers and threads share
epochs: 100 # passes over the pictures: about 5 min at 0.2 s a step
views:
  student:
    crop:
      scale: [0.5, 1] # a random part of the picture, a new one each time
      ratio: [0.75, 1.33]
    flip: 0.5 # mirrored now and then; 0 where left and right matter
    normalize:
      mean: [0.14] # that of the weights, scaled to the few values that the pictures use
      std: [0.02]
  teacher:
    normalize:
      mean: [0.15] # that of the weights, scaled to the few values that the pictures use
      std: [0.05]
loss:
  - name: kl # learn the teacher's answers, which include the labels
    features: logits
optimizer:
  name: adamw
  learning_rate: 0.0003 # its highest; it rises at first, and falls to the end
  weight_decay: 0.05
schedule:
  warmup: 0.1 # share of the steps in which it rises
checkpoint:
  every: 187 # steps; a run that was stopped goes on from there with --resume
  metric: held_out_accuracy # how it gets on with pictures that it never trains on, at each checkpoint
  keep_best: 1 # the best one stays
evaluate:
  quick: true # accuracies by samples at the end, which takes a minute instead of many
  bank: 2000 # training pictures among them
