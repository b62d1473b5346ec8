// Package sweep compares training settings, for `bench sweep`. It runs one job with each setting of a sweep file and each seed, and records the results in a file next to it. An
// interrupted sweep resumes where it stopped.
//
// A sweep file names the base job, and what each setting changes in it:
//
//	job: cifar10.job.yaml                       # a path from this file
//	measure: classifier                         # or probe, knn
//	seeds: 3
//	folds: 10                                   # of --images: seed n is measured on fold n, and trains on the others,
//	per_class: 1000                             # on at most so many of each class
//	compare: kl                                 # a setting; the others' gains are relative to it
//	settings:
//	  kl: {}
//	  nested: { views.policy: nested }          # keys as for --set
//	  own_teacher: { teacher.model: "teachers/{seed}" }
//	  tuned: { student.init: "{teacher}" }      # that of --teacher
//	  second: { taught_by: tuned }              # its teacher is the student of a setting above: of its own seed, or without folds of seed 1
package sweep
