// Package job reads and validates job files, which say what to train, on which images and with which loss.
//
// [Load] reads a YAML file, fills in the defaults and validates the result. It reports all problems in one [Error], each with its line, its key
// and a fix. The resulting [Spec] is sent as JSON and does not change once submitted. Two jobs with the same [Spec.Digest], data and code
// produce the same student.
//
// [Fields] describes every key. Both the decoder and docs/job.md take their types, bounds and defaults from it, so the two cannot disagree.
//
// Only loading a file and resolving its locations touch the file system.
package job
