// Package plan measures what a job for a folder of images depends on. Start with plan.go, which calls these stages in order. Each returns its part of a draft:
//
//	survey   reads the images and their labels
//	split    decides which images are held out, and packs the datasets
//	student  chooses the network to train
//	views    finds out how the images must be prepared
//	teacher  races the teachers, and extracts as many features as there is time for
//	review   looks for wrong labels, series and leaks
//	timing   measures some steps, and fits the job into its minutes
//	checks   holds each flag against the finished job
//
// The draft gives the requirements from which package recipe chooses the method and writes the job file. The stages leave their long computations to an executor,
// which is this machine or a cluster. The proving ground gives this machine scripted speeds. The tests script its teachers too, and testdata has their plans.
package plan
