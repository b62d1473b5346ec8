// Package newjob plans a job for a folder of images. Start with plan.go, which calls these stages in order. Each returns its part of a draft:
//
//	survey   reads the images and their labels
//	split    decides which images are held out, and packs the datasets
//	student  chooses the network to train
//	views    finds out how the images must be prepared
//	teacher  chooses the teacher, and extracts as many features as there is time for
//	review   looks for wrong labels, series and leaks
//	timing   measures some steps, and fits the job into its minutes
//
// Only draft.go turns these parts into the requirements from which package recipe writes the job file.
//
// The stages leave their long computations to a site, which is this machine or a cluster. The tests use a third one with scripted speeds, and testdata
// has their plans.
package newjob
