// Package newjob creates a job from a folder of images. It analyses and packs them, holds some out, measures the training speed on this machine, and
// writes the job file that package recipe chooses.
package newjob
