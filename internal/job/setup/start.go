package setup

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/job/wire"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// FirstWeights returns the student's weights before the first step. They are those of student.init, or else drawn from the job's seed.
func (j *Job) FirstWeights(ctx context.Context) (*graph.State, error) {
	s := j.Student.NewState()
	return s, j.initialise(ctx, s)
}

// initialise gives a state the student's first weights.
func (j *Job) initialise(ctx context.Context, s *graph.State) error {
	draw := j.Student.Init
	if j.Spec.Student.IdentityInit {
		draw = j.Student.InitIdentity
	}
	draw(s, j.Spec.Seed) // also for what the weights to start from do not have
	if j.Spec.Student.Init == "" {
		return nil
	}
	if j.Spec.Student.Origin != "" {
		if err := j.startAfresh(ctx, s); err != nil {
			return fmt.Errorf("student.origin: %w", err)
		}
		return nil
	}
	j.silenceHeads(s)
	normalize, notes, err := j.start(ctx, s)
	if err != nil {
		return fmt.Errorf("student.init: %w", err)
	}
	if arch.IsDetector(j.Spec.Student.Architecture) {
		if err := cmp.Or(j.inheritClasses(ctx, s), j.unfold(ctx, s)); err != nil {
			return err
		}
		notes = nil // they say that the layers for the classes were left out
	} else if j.Spec.Student.Continues {
		return j.continueFrom(ctx, s)
	}
	if !j.started { // the first call is that of the goroutine that has opened the job
		j.started = true
		for _, note := range notes {
			j.Notes = append(j.Notes, "student.init: "+note)
		}
		if mine := j.StudentConfig.Normalize; normalize != nil && len(normalize.Mean) == len(mine.Mean) && !normalize.Like(mine.Mean, mine.Std) {
			j.Notes = append(j.Notes, fmt.Sprintf("student.init: the weights were trained on images with mean %.3v and std %.3v, "+
				"but this job uses %.3v and %.3v; set them with views.student.normalize", normalize.Mean, normalize.Std, mine.Mean, mine.Std))
		}
	}
	return nil
}

// silenceHeads prepares a state for pretrained weights. A random projection or classifier predicts noise, and the quickest way to lower that loss is to
// silence the pretrained features.
func (j *Job) silenceHeads(s *graph.State) {
	if j.Spec.Student.ZeroClassifier && j.StudentConfig.Outputs > 0 && j.Task.Traits().Solvable {
		for _, p := range lastLayer(j.Student).Tensors() {
			clear(p.Of(s.Params))
		}
	}
	if g := j.Student.Graph(); (j.Spec.LearnsStored() || j.Spec.Dataset.Faces) && j.StudentConfig.Projection > 0 {
		clear(g.Maker(g.Value(graph.Projection)).Weight.Of(s.Params))
	}
}

// start copies the weights of student.init into a state. Its results are those of trained.Start.
func (j *Job) start(ctx context.Context, s *graph.State) (*weights.Normalize, []string, error) {
	if f := j.folded; f != nil {
		return (*weights.Normalize)(f.Config.Normalize), f.Notes, f.copyTo(j.Student, s)
	}
	o, err := j.weightsOptions(ctx, j.Spec.Student.InitSHA256, wire.InitFolder)
	if err != nil {
		return nil, nil, err
	}
	return trained.Start(ctx, j.Spec.Student.Init, j.Student, s, o)
}
