# Made by coordinator init. It is an ordinary job: change what you like. docs/job.md has all keys.
# See what the student sees: coordinator views job.yaml
name: cluster
dataset:
  train: train # 48000 pictures of 10 classes
  test: test # 2000 more, which training never sees: accuracies are measured with them
student:
  architecture: plain8 # for small pictures: yours have about 32 pixels
  width: 1 # share of the channels; more learns more and takes longer
  size: 32 # pixels; pictures are resized to it
  channels: 3 # colour
batch: 48 # pictures of a step
lanes: 3 # parts of a step, which workers and threads share
epochs: 29 # passes over the pictures: about 27 min at 0.055 s a step
views:
  student:
    shift: 0.0625 # moved a little, differently each time
    flip: 0.5 # mirrored now and then; 0 where left and right matter
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # a label may be wrong
optimizer:
  name: muon # learns most from random weights
  learning_rate: 0.04 # its highest; it rises at first, and falls to the end
  weight_decay: 0.05
checkpoint:
  every: 1000 # steps; a run that was stopped goes on from there with --resume
  metric: held_out_accuracy # how it gets on with pictures that it never trains on, at each checkpoint
  keep_best: 1 # the best one stays
evaluate:
  quick: true # accuracies by samples at the end, which takes a minute instead of many
