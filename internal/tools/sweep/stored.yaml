# What each term on the teacher's patch features gains.
job: stored.job.yaml
seeds: 3
folds: 3
compare: none
settings:
  none:
    teacher.patches: 0
    loss:
      - { name: kl, features: logits, teacher_temperature: 2, student_temperature: 2, weight: 4 }
      - { name: cross_entropy, label_smoothing: 0.2, weight: 0.3 }
  mutual_information:
    loss.0: { name: prior_mutual_information, features: map, standardize: false, teacher_temperature: 0.5, student_temperature: 0.5, weight: 10, start: { kl: 1 } }
  kl:
    loss.0: { name: kl, features: map, standardize: false, teacher_temperature: 0.5, student_temperature: 0.5, weight: 10 }
  cosine: {}
