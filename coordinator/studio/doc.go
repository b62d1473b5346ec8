// Package studio is a web page for labelling images with a teacher's help, and for training, trying out and exporting a student. It uses the same code
// as the commands, and keeps everything in one folder that the commands can use too:
//
//	pictures/CLASS/NAME.jpg       the user's images; the class "unlabelled" is the unlabelled set
//	pictures/images/NAME.jpg      in a project with boxes, all of them,
//	pictures/images/NAME.txt      the YOLO file of each one that is annotated,
//	pictures/classes.txt          and the names of the classes
//	removed/                      those that were taken out
//	studio.json                   what the user has chosen
//	dismissed.json                findings that the user has rejected
//	test.json                     the test set, by checksum; see album.TestSet
//	assisted.txt                  the checksums of images that were labelled with a guess in sight; see package assisted
//	classes.json                  the classes in the order of their digits
//	history.jsonl                 the edits that can be undone
//	address.json                  the page's port and secret
//	cache/                        what the packages album and assist have computed
//	uploads/                      what has not arrived as a whole
//	training-3/job/job.yaml       the third training: what pupil init makes of the images,
//	training-3/run/student/       and pupil run of that
//	training-3/names.json         what its classes are called now
//	training-3/images.json        the images that there were, and those that it used
//	training-3/predictions.json   what the student says to the test set
//	training-3/tested.json        the test labels that it was first measured on
//	training-3/curve.json         the scores of its checkpoints
//	training-3/answers.json       what the student says to the images that were held out
//	training-3/suspects.json      without a teacher: the training images that it takes for another class
//
// A [Project] changes the folder, and remembers how to undo it. Package album only reads it. A program that is killed at any moment leaves a folder that
// opens again.
package studio
