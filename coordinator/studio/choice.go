package studio

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/featurecache"
	"pupil/internal/zoo/weights"
)

// modelInUse returns the model that answers for a finished training, as in evaluate.best, and its folder.
func (p *Project) modelInUse(number int) (model, folder string) {
	has := func(name string) bool { return isThere(p.training(number, runFolder, wire.BestFolder, name)) }
	folder = p.training(number, runFolder, wire.BestFolder)
	marker, _ := os.ReadFile(filepath.Join(folder, cascade.VariantFile))
	switch variant, err := cascade.DecodeVariant(marker); {
	case has(weights.ConfigFile) && err == nil:
		return variant.Model, folder
	case has(weights.ConfigFile) && has(cascade.File):
		return job.BestCascade, folder
	case has(weights.ConfigFile) && has("head.safetensors"):
		return job.BestTeacher, folder
	case has(weights.ConfigFile) && has(cascade.QuickFile):
		return job.BestQuick, folder
	case !has(weights.ConfigFile) && isThere(p.training(number, runFolder, cascade.QuickFile)):
		return job.BestQuick, p.training(number, runFolder)
	}
	return job.BestStudent, p.training(number, runFolder, wire.StudentFolder)
}

// modelFolders returns those of a training's student, and of the model in use if that has its own.
func (p *Project) modelFolders(number int) []string {
	folders := []string{p.training(number, runFolder, wire.StudentFolder)}
	if _, inUse := p.modelInUse(number); inUse == p.training(number, runFolder, wire.BestFolder) {
		folders = append(folders, inUse)
	}
	return folders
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
		return nil, refuse("the model must be one of %s, not %.40q", strings.Join(job.BestValues(), ", "), model)
	}
	defer s.tuned.Add(1)
	return nil, s.switchModel(s.life, n, model) // The work outlasts a closed page.
}

// switchModel puts one of a training's models in use, with the student's recall. If that model cannot give the recall, the earlier one stays.
func (s *Studio) switchModel(ctx context.Context, number int, model string) error {
	s.choosing.Lock()
	defer s.choosing.Unlock()
	p := s.project
	before, _ := p.modelInUse(number)
	wanted, err := s.recallsOf(ctx, number)
	if err != nil {
		return err
	}
	use := func(model string) error {
		err := deliver(ctx, p.training(number, runFolder), model)
		if s.forgetCalibration(number); err != nil || len(wanted) == 0 {
			return err
		}
		return s.giveRecalls(ctx, number, wanted)
	}
	if err := use(model); err != nil || len(wanted) == 0 {
		return err
	}
	_, folder := p.modelInUse(number)
	_, c, err := openClassifier(ctx, folder)
	if err != nil || c == nil || c.UseRecalls(nil) == nil {
		return err
	}
	return cmp.Or(use(before), refuse("that model cannot give your recall, since too few labelled images are new to it; add to the test set, or use the likelier class"))
}

// deliver makes one of a run's models its best, as pupil eval --best does.
func deliver(ctx context.Context, place, model string) error {
	defer debug.FreeOSMemory()
	folder, err := openFolder(ctx, place)
	if err != nil {
		return err
	}
	run, err := evaluate.Open(ctx, folder, place, "")
	if err != nil {
		return err
	}
	cache, err := featurecache.FromEnvironment(os.Getenv)
	if err != nil {
		return err
	}
	v := &run.Job.Spec.Evaluate
	v.Best, v.MaxMS, v.MaxMB, v.MinAccuracy = model, 0, 0, 0
	_, err = run.Conclude(ctx, evaluate.Config{Threads: system.Threads(), Cache: cache})
	return err
}
