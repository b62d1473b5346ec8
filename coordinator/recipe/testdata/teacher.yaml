# Made by coordinator init. It is an ordinary job: change what you like. docs/job.md has all keys.
# See what the student sees: coordinator views job.yaml
name: teacher
dataset:
  train: train # 5000 pictures, without labels
teacher:
  model: resnet18 # the trained network to learn from
  size: 224 # pixels; those that it was trained with suit it best
  quantized: true # computes in int8 and int16, which is faster
student:
  architecture: resnet10 # small and fast
  width: 0.5 # share of the channels; more learns more and takes longer
  size: 128 # pixels; pictures are resized to it
  channels: 3 # colour
batch: 64 # pictures of a step
lanes: 2 # parts of a step, which workers and threads share
epochs: 103 # passes over the pictures: about 27 min at 0.2 s a step
views:
  policy: same # the student sees what the teacher sees
  teacher:
    crop:
      scale: [0.25, 1] # a random part of the picture, a new one each time
      ratio: [0.75, 1.33]
    flip: 0.5 # mirrored now and then; 0 where left and right matter
    brightness: 0.4 # lighter and darker
    contrast: 0.4
    saturation: 0.4
    hue: 0.05 # other colours, a little; 0 where the exact colour matters
  mix: 0.5 # pairs of pictures are blended, so that a long training has new things to ask the teacher
loss:
  - name: prior_mutual_information # learn the teacher's features
optimizer:
  name: muon # learns most from random weights
  learning_rate: 0.04 # its highest; it rises at first, and falls to the end
  weight_decay: 0.05
checkpoint:
  every: 401 # steps; a run that was stopped goes on from there with --resume
