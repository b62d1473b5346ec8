package setup

import (
	"context"
	"fmt"

	"pupil/internal/base/warm"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// A job's trials, its extraction, its steps and its evaluation all open the same teachers, so a worker keeps these in between.

// teacherCache is nil unless the teacher is pinned on the hub. The files beside any other model may change from one run to the next.
func (j *Job) teacherCache() *warm.Cache {
	if t := j.Spec.Teacher; t == nil || t.SHA256 == "" || !hubref.Explicit(t.Model) {
		return nil
	}
	return j.kept
}

// loadTeacher returns the network that a section of the job file names, at its size.
func (j *Job) loadTeacher(ctx context.Context, section string, o weights.Options) (*trained.Model, error) {
	t := j.Spec.Teacher
	key := fmt.Sprintln(t.Model, t.SHA256, t.Size, o.Size)
	if o.Copy != nil { // which may lack the text tower
		key += o.Copy.URL()
	}
	return warm.Get(j.teacherCache(), key, func() (*trained.Model, int64, error) {
		m, err := trained.Open(ctx, t.Model, o)
		if err != nil {
			return nil, 0, fmt.Errorf("%s.model: %w", section, err)
		}
		if t.Size > 0 {
			if err := m.Resize(t.Size); err != nil {
				return nil, 0, fmt.Errorf("%s.size: %w", section, err)
			}
		}
		return m, 4 * countWeights(m.State), nil
	})
}

// PackTeacher prepares the teacher for extracting features, in int8 or not.
func (j *Job) PackTeacher(c infer.FreezeConfig) (*nn.Frozen, error) {
	return warm.Get(j.teacherCache(), [2]any{j.Teacher, c}, func() (*nn.Frozen, int64, error) {
		bytes := 4 * countWeights(j.TeacherState)
		if c.Quantized { // some layers stay in int16
			bytes /= 2
		}
		frozen, err := j.Teacher.FreezeAsTrained(j.TeacherState, j.TeacherConfig, c)
		return frozen, bytes, err
	})
}

func countWeights(s *graph.State) int64 {
	n := int64(len(s.Params))
	for _, tensor := range s.Fixed {
		n += int64(len(tensor))
	}
	return n
}
