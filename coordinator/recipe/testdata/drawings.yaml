# Made by coordinator init. It is an ordinary job: change what you like. docs/job.md has all keys.
# See what the student sees: coordinator views job.yaml
name: drawings
dataset:
  train: train # 60 pictures of 2 classes
  test: test # 15 more, which training never sees: accuracies are measured with them
student:
  architecture: plain8 # for small pictures: yours have about 32 pixels
  width: 1 # share of the channels; more learns more and takes longer
  size: 32 # pixels; pictures are resized to it
  channels: 1 # all pictures are grey
batch: 8 # pictures of a step
lanes: 1 # parts of a step, which workers and threads share
epochs: 300 # passes over the pictures: about 7 min at 0.2 s a step
views:
  background: white # under transparent parts
  levels: [0, 4100] # the values that become black and white in pictures of more than 8 bits
  student:
    shift: 0.0625 # moved a little, differently each time
    flip: 0 # mirrored, a picture could be one of another class
    normalize:
      mean: [0.85745] # of the pictures as the network sees them
      std: [0.35]
loss:
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # a label may be wrong
optimizer:
  name: muon # learns most from random weights
  learning_rate: 0.04 # its highest; it rises at first, and falls to the end
  weight_decay: 0.05
checkpoint:
  every: 105 # steps; a run that was stopped goes on from there with --resume
  metric: held_out_accuracy # how it gets on with pictures that it never trains on, at each checkpoint
  keep_best: 1 # the best one stays
evaluate:
  quick: true # accuracies by samples at the end, which takes a minute instead of many
