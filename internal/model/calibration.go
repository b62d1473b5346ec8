package model

import (
	"context"
	"fmt"

	"pupil/internal/base/schema"
	"pupil/internal/task"
)

// CalibrationFile is in the folder of a student for tags, boxes or a number, and has its thresholds or the width of its ranges.
const CalibrationFile = "calibration.json"

const calibrationVersion = 1

type storedCalibration struct {
	Version int              `json:"version"`
	Student string           `json:"student"` // digest
	Values  task.Calibration `json:"values"`
}

// SaveCalibration stores a calibration in the model's folder.
func (m *Model) SaveCalibration(ctx context.Context, c task.Calibration) error {
	return m.WriteStored(ctx, CalibrationFile, storedCalibration{calibrationVersion, m.base, c})
}

// Calibrate gives the network's own classifier the confidence and the calibration that are stored with it. Other classifiers bring their own.
func (m *Model) Calibrate(ctx context.Context, c *Classifier) (err error) {
	if !c.Own() || m.Folder == nil {
		return nil
	}
	if c.Confidence, err = m.OwnConfidence(ctx); err != nil {
		return err
	}
	if err := c.Confidence.Fits(len(c.Classes)); err != nil {
		return fmt.Errorf("%s/%s: %w; %s", m.Folder.URL(), ConfidenceFile, err, calibrateAgain)
	}
	t, calibrated := m.task.(task.Checker)
	if !calibrated {
		return nil
	}
	if f, head := m.attached(); f != nil && !head {
		_, calibration, err := task.Described(f.Metadata, t)
		if err == nil {
			c.Untempered, err = calibration, t.Check(c.Classes, calibration)
		}
		if err != nil {
			return fmt.Errorf("%s/%s: %w; export it again", m.Folder.URL(), m.source.File, err)
		}
		return nil
	}
	return m.readStored(ctx, CalibrationFile, 1<<20, evalAgain, func(data []byte) (err error) {
		var stored storedCalibration
		if err = schema.Decode(data, calibrationVersion, &stored); err == nil && stored.Student == m.base {
			c.Untempered, err = stored.Values, t.Check(c.Classes, stored.Values)
		}
		return err
	})
}

// Calibration is that of a classifier for tags, boxes or a number; nil: it has none, and uses the task's default.
func (c *Classifier) Calibration() task.Calibration {
	if c.thresholds != nil {
		return c.thresholds
	}
	return tempered(c.task, c.Untempered, c.Confidence)
}
