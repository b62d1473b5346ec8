// Package evaluate measures the student of a run on its held-out images, beside its teacher and its baselines. It then completes the student's folder
// with what follows from those images: a head, thresholds, a calibration, a novelty detector and the best model.
package evaluate
