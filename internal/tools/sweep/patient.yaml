# Which views teach best in a longer training: 2,000 pictures of CIFAR-10, 32 epochs.
job: cifar10.job.yaml
seeds: 3
folds: 10
per_class: 200
compare: same
settings:
  same: { epochs: 32 }
  nested: { epochs: 32, views.policy: nested, views.student: { shift: 0.0625, flip: 0 } }
  independent: { epochs: 32, views.policy: independent, views.student: { shift: 0.125, flip: 0.5 } }
  mix: { epochs: 32, views.mix: 0.5 }

  # The teacher sees two views of a picture.
  same_repeated: { epochs: 32, views.repeat: 2 }
  nested_repeated: { epochs: 32, views.repeat: 2, views.policy: nested, views.student: { shift: 0.0625, flip: 0.5 } }
