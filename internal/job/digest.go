package job

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"

	"pupil/internal/base/plural"
)

// Digest identifies the job's result. It is the hexadecimal SHA-256 of the job's canonical JSON (sorted keys, all defaults filled in), without
// the keys that do not affect the student:
//
//   - name, bucket, checkpoint.*, evaluate.*, teacher.store and student.renamed
//   - health.*, unless collapse.effective_rank depends on it
//   - views.strength, since the values derived from it are included
//   - dataset.train, dataset.validation, dataset.test, teacher.model, teacher.second.model, teacher.kept.features and student.init, whose contents
//     have their own digests
//
// It does include whether there is a validation set, a teacher or an initial model, and the SHA-256 of the models if the job has it.
func (s *Spec) Digest() string {
	c := *s
	c.Task = s.storedTask()
	c.Name, c.Dataset.Train, c.Dataset.Test, c.Bucket = "", "", "", 0
	c.Checkpoint, c.Evaluate, c.Views.Strength, c.Student.Renamed = Checkpoint{}, Evaluate{}, 0, nil
	if s.Collapse.EffectiveRank == 0 {
		c.Health = Health{}
	}
	if s.Teacher != nil {
		t := *s.Teacher
		t.Model, t.Store, t.Kept.Features = "", "", ""
		if t.Second.Model != "" {
			t.Second.Model = "given"
		}
		c.Teacher = &t
	}
	if c.Dataset.Validation != "" {
		c.Dataset.Validation = "given"
	}
	if c.Student.Init != "" {
		c.Student.Init = "given"
	}
	sum := sha256.Sum256(canonical(&c))
	return hex.EncodeToString(sum[:])
}

// canonical returns JSON with sorted keys, so that the order of the struct's fields does not matter. A decoded Spec
// always marshals, because the decoder rejects infinite numbers. For any other Spec the error text is used instead.
func canonical(s *Spec) []byte {
	data, err := json.Marshal(s)
	if err != nil {
		return []byte(err.Error())
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber() // a seed may need more bits than a float64 has
	var sorted map[string]any
	if err := decoder.Decode(&sorted); err != nil {
		return []byte(err.Error())
	}
	if data, err = json.Marshal(sorted); err != nil {
		return []byte(err.Error())
	}
	return data
}

// TotalSteps returns the optimiser steps of the job on a dataset of a number of samples. An epoch has as many steps as
// the dataset holds whole batches; a fraction of an epoch is rounded to the nearest step, and a job has at least one.
func (s *Spec) TotalSteps(samples int) (int, error) {
	if n := len(s.Retime.Steps); n > 0 {
		return int(s.Retime.Steps[n-1]), nil
	}
	if s.Steps > 0 {
		return s.Steps, nil
	}
	if s.Batch < 1 {
		return 0, fmt.Errorf("total steps: batch is %d; it must be at least 1", s.Batch)
	}
	perEpoch := samples / s.Batch
	if perEpoch < 1 {
		return 0, fmt.Errorf("total steps: the dataset has %s, fewer than a batch of %d; reduce batch", plural.Count(samples, "image"),
			s.Batch)
	}
	steps := math.Round(s.Epochs * float64(perEpoch))
	if !(steps < 1<<31) {
		return 0, fmt.Errorf("total steps: %v epochs of %d steps are too many; reduce epochs", s.Epochs, perEpoch)
	}
	return max(1, int(steps)), nil
}
