// Package model runs a trained network, be it a student or a teacher. A [Model] turns images into features and logits, and a [Predictor] turns those
// into answers with a [Classifier], which is the network's own, a fitted [Head] or made of words. The files beside the weights calibrate these answers.
package model
