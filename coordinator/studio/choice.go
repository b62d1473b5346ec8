package studio

import (
	"io"
	"net/http"
	"slices"

	"pupil/internal/cli/workercmd"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/zoo/weights"
)

// modelInUse returns the model that answers for a finished training, as in evaluate.best, and its folder.
func (p *Project) modelInUse(number int) (model, folder string) {
	has := func(name string) bool { return isThere(p.training(number, runFolder, wire.BestFolder, name)) }
	switch folder = p.training(number, runFolder, wire.BestFolder); {
	case has(weights.ConfigFile) && has(cascade.File):
		return job.BestCascade, folder
	case has(weights.ConfigFile) && has("head.safetensors"):
		return job.BestTeacher, folder
	}
	return job.BestStudent, p.training(number, runFolder, wire.StudentFolder)
}

// chooseModel writes one of a training's models, which is then the one in use.
func (s *Studio) chooseModel(w http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	var model string
	if err := read(w, r, &model); err != nil {
		return nil, err
	}
	if !slices.Contains(job.BestValues(), model) {
		return nil, refuse("the model must be student, cascade or teacher, not %.40q", model)
	}
	s.choosing.Lock()
	defer s.choosing.Unlock()
	args := []string{"eval", s.project.training(n, runFolder), "--best=" + model}
	return nil, workercmd.Command{Binary: s.config.Worker, Args: args, Out: io.Discard, Detached: true}.Run(s.life) // which outlasts a closed page
}
