package train

import (
	"context"
	"fmt"

	"pupil/internal/net/graph"
)

// Plateau ends a job that learns no more. All workers measure the same state by themselves, and so come to the same end.
type Plateau struct {
	Patience int // measurements in a row without a new best; 0: the job continues to its last step
	Every    int // steps from one to the next

	// Right counts the held-out images that a student classifies correctly. For other tasks it is any score that rises as the student improves.
	Right func(ctx context.Context, step int, student *graph.State) (int, error)
}

// Learning is what a Plateau has measured.
type Learning struct {
	Measured int `json:"measured"` // the step of the newest measurement
	Best     int `json:"best"`     // images classified correctly
	Since    int `json:"since"`    // measurements since the best one
}

// watch measures a state that is due, once, and says whether the job is at its end.
func (p Plateau) watch(ctx context.Context, s *State) (over bool, err error) {
	if p.Patience == 0 {
		return false, nil
	}
	if s.Step > s.Learning.Measured && s.Step%p.Every == 0 {
		right, err := p.Right(ctx, s.Step, s.Student())
		if err != nil {
			return false, fmt.Errorf("measure the student of step %d: %w", s.Step, err)
		}
		s.Learning.Measured, s.Learning.Since = s.Step, s.Learning.Since+1
		if right > s.Learning.Best {
			s.Learning.Best, s.Learning.Since = right, 0
		}
	}
	return s.Learning.Since >= p.Patience, nil
}
