# Which loss and which views teach best: 10,000 images of CIFAR-10, 8 epochs.
job: cifar10.job.yaml
seeds: 3
folds: 10
per_class: 1000
compare: mutual_information
settings:
  mutual_information: {}
  labels: { teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }

  # Other terms beside the labels. kl_pooled is what is left of the default without its mutual information.
  kl: { loss.0: { name: kl, teacher_temperature: 4, student_temperature: 4, weight: 16 } }
  kl_pooled: { loss.0: { name: kl, features: pooled, weight: 3 } }
  l2_pooled: { loss.0: { name: l2, features: pooled } }

  # The teacher counts ten times as much.
  mutual_information_10: { loss.0.weight: 10 }
  kl_pooled_10: { loss.0: { name: kl, features: pooled, weight: 30 } }

  # The loss of coordinator init for a teacher that knows the classes.
  map_10: { loss.0.weight: 10, loss.0.features: map }

  # A teacher that knows them less well than the student could.
  weak: { epochs: 3, teacher: null, views: { student: { shift: 0.0625, flip: 0.5 } }, loss: [{ name: cross_entropy, label_smoothing: 0.1 }] }
  weak_map_10: { taught_by: weak, loss.0.weight: 10, loss.0.features: map }

  # A quarter of the learning rate, with the same decay in a step.
  slower: { optimizer.learning_rate: 0.01, optimizer.weight_decay: 0.2 }

  # Views.
  nested: { views.policy: nested, views.student: { shift: 0.0625, flip: 0 } }
  independent: { views.policy: independent, views.student: { shift: 0.125, flip: 0.5 } }
  mix: { views.mix: 0.5 }

  # The teacher computes in int8, and in the first three epochs only.
  fast_teacher: { teacher.int8: true, views.repeat: 3 }

  # A MobileNet: each setting adds a change to the one before it.
  mobilenet: { student.architecture: mobilenet_v2_cifar, loss.0.weight: 10 }
  mobilenet_slower: { student.architecture: mobilenet_v2_cifar, loss.0.weight: 10, optimizer.learning_rate: 0.01, optimizer.weight_decay: 0.2 }
  mobilenet_identity:
    { student.architecture: mobilenet_v2_cifar, loss.0.weight: 10, optimizer.learning_rate: 0.01, optimizer.weight_decay: 0.2, student.identity_init: true }
  mobilenet_map:
    student: { architecture: mobilenet_v2_cifar, width: 0.5, size: 32, identity_init: true }
    loss.0: { name: prior_mutual_information, features: map, weight: 10 }
    optimizer: { name: muon, learning_rate: 0.01, weight_decay: 0.2 }
  mobilenet_labels: # in the time of mobilenet_map
    student: { architecture: mobilenet_v2_cifar, width: 0.5, size: 32, identity_init: true }
    epochs: 11
    teacher: null
    views: { student: { shift: 0.0625, flip: 0.5 } }
    loss: [{ name: cross_entropy, label_smoothing: 0.1 }]
    optimizer: { name: muon, learning_rate: 0.01, weight_decay: 0.2 }
