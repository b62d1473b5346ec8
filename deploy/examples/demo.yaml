# Distil a small ResNet into a network an eighth of its size, on 6,000 images of Fashion-MNIST. The student learns from the teacher
# alone, without labels. `make demo` and `coordinator run --example` run this.
# Every key and its default: docs/job.md
name: demo
seed: 1

dataset:
  train: fashion-mnist/train # 600 images of each class
  test: fashion-mnist/test # 1,000 others, for the accuracies at the end

teacher:
  model: fashion-teacher # trained on labels by fashion-teacher.yaml

student:
  architecture: plain8
  width: 0.125
  size: 28
  channels: 1

batch: 128
lanes: 2 # one for each worker
epochs: 20

views:
  policy: same # the student sees what the teacher sees
  mix: 0.5 # blends pairs of images, so that the teacher always has something new to show
  teacher: { shift: 0.04, flip: 0.5 }

loss:
  - name: prior_mutual_information # the teacher's features
    features: pooled
  - name: kl # and its predictions
    features: logits
    teacher_temperature: 2
    student_temperature: 2
    weight: 4

optimizer: { name: muon, learning_rate: 0.04, weight_decay: 0.02 }
checkpoint: { every: 200, keep: 3 }
