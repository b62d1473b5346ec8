# Made by coordinator init. It is an ordinary job: change what you like. docs/job.md has all keys.
# See what the student sees: coordinator views job.yaml
name: expert
dataset:
  train: train # 48000 pictures of 10 classes
  test: test # 2000 more, which training never sees: accuracies are measured with them
teacher:
  model: teacher # the trained network to learn from
  size: 32 # pixels; those that it was trained with suit it best
student:
  architecture: plain8 # for small pictures: yours have about 32 pixels
  width: 1 # share of the channels; more learns more and takes longer
  size: 32 # pixels; pictures are resized to it
  channels: 3 # colour
batch: 64 # pictures of a step
lanes: 2 # parts of a step, which workers and threads share
epochs: 11 # passes over the pictures: about 27 min at 0.2 s a step
views:
  policy: same # the student sees what the teacher sees
  teacher:
    shift: 0.0625 # moved a little, differently each time
    flip: 0.5 # mirrored now and then; 0 where left and right matter
  repeat: 10 # the teacher sees so many views of a picture; after these epochs its answers are known, which is faster
loss:
  - name: prior_mutual_information # learn the teacher's features
    features: map # place by place, not only of the whole picture
    weight: 10 # the teacher knows your classes, so it counts more than the labels; 1 if it is not good at them
  - name: cross_entropy # learn from the labels
    label_smoothing: 0.1 # a label may be wrong
optimizer:
  name: muon # learns most from random weights
  learning_rate: 0.04 # its highest; it rises at first, and falls to the end
  weight_decay: 0.05
checkpoint:
  every: 412 # steps; a run that was stopped goes on from there with --resume
  metric: held_out_accuracy # how it gets on with pictures that it never trains on, at each checkpoint
  keep_best: 1 # the best one stays
evaluate:
  quick: true # accuracies by samples at the end, which takes a minute instead of many
