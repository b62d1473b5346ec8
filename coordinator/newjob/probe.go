package newjob

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/internal/learn/featurefile"
	"pupil/storage/dataset"
)

// probeFolder holds the images of a run that is only timed, if it cannot use the job's.
const probeFolder = "probe"

// calibrate tells the recipe how fast the cluster's workers and links are, if a step of its probe takes so many seconds here, and reports whether it did.
func (m *maker) calibrate(ctx context.Context, r *recipe.Recipe, step float64) bool {
	const leastMinutes = 2 // of an inclusive budget
	_, workers := r.ClusterProbe(m.Joined)
	if m.TimeWorkers == nil || workers < 2 || m.result.Measured {
		return false
	}
	if m.Inclusive && m.Minutes < leastMinutes {
		m.assumeCluster(ctx, fmt.Errorf("--minutes %.3g leaves no time for it", m.Minutes))
		return false
	}
	timings := m.timeWorkers(ctx, r, step)
	if timings != nil {
		r.Calibrate(step, timings)
	}
	return timings != nil
}

// measureCluster is measure on the workers. It returns 0 if they cannot be timed.
func (m *maker) measureCluster(ctx context.Context, r *recipe.Recipe) (step float64) {
	const shortStep = 0.05 // seconds
	timings := m.timeWorkers(ctx, r, shortStep)
	if timings == nil {
		return 0
	}
	step = r.Measured(timings)
	r.Calibrate(step, timings)
	return step
}

// assumeCluster gives up measuring the cluster, which is no error.
func (m *maker) assumeCluster(ctx context.Context, why error) {
	if m.TimeWorkers = nil; ctx.Err() == nil {
		m.Notice(fmt.Sprintf("the cluster was not measured, so its speed is assumed: %v", why))
	}
}

// timeWorkers runs the recipe's ClusterProbe, whose steps take about so many seconds. It returns nil if that fails.
func (m *maker) timeWorkers(ctx context.Context, r *recipe.Recipe, step float64) (timings []recipe.Timing) {
	const seconds = 60 // after which the run ends by itself, should this process be killed
	overrides, workers := r.ClusterProbe(m.Joined)
	defer os.RemoveAll(filepath.Join(m.work, probeFolder))
	spec, err := m.probeSpec(ctx, r, append(withoutSaving(max(20, int(seconds/step))), overrides...))
	if err == nil {
		bar := m.Progress("measuring the cluster", "steps")
		timings, err = m.TimeWorkers(ctx, spec, workers, bar.Set)
		bar.Close()
	}
	if err != nil {
		m.assumeCluster(ctx, err)
		return nil
	}
	if !m.result.Measured {
		m.explain("measured the speed and the network of " + plural.Count(workers, "worker"))
	}
	m.result.Measured = true
	return timings
}

// standsIn reports whether a probe learns made-up features, because the job has neither labels nor a head to learn instead of its teacher.
func standsIn(r *recipe.Recipe) bool {
	teacher, _ := r.Teacher()
	return r.StoredFeatures() > 0 && !teacher.Head.Fit
}

// probeSpec returns the job of a recipe with overrides, and with a dataset of its own that has the images of one batch. That is quick to upload, and no
// other run needs it. The caller removes the probeFolder.
func (m *maker) probeSpec(ctx context.Context, r *recipe.Recipe, overrides []string) (*job.Spec, error) {
	const features = probeFolder + "/features.npy"
	if standsIn(r) {
		overrides = append(slices.Clip(overrides), "teacher={model: "+features+", once: true}", "dataset.faces=false")
	}
	spec, err := m.decode(r, append(slices.Clip(overrides), "dataset.train="+probeFolder, "dataset.test="))
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(m.work)
	if err != nil {
		return nil, err
	}
	spec.Resolve(folder)
	from, err := m.packed(ctx, dataset.SplitTrain)
	if err != nil {
		return nil, err
	}
	images := make([]int, spec.Batch)
	for i := range images {
		images[i] = i * from.Count() / spec.Batch
	}
	err = m.copyImages(ctx, from, probeFolder, images, func(i int, s *dataset.Sample) {
		s.Name = fmt.Sprint(i, filepath.Ext(s.Name))
		if m.detects { // any box takes about as long as the teacher's
			s.Target = target.Objects{Boxes: []target.Box{{Class: from.Manifest().Classes[0], Box: target.Rect{0.3, 0.3, 0.7, 0.7}}}}.Encode()
		}
	})
	if err == nil && standsIn(r) {
		var sums []string
		if sums, err = m.sums(ctx, probeFolder); err == nil {
			err = featurefile.MakeUp(filepath.Join(folder, features), sums, r.StoredFeatures())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("pack a sample of the images: %w", err)
	}
	return spec, nil
}

// localProbe returns the job of a recipe with overrides, for this machine. The caller removes the probeFolder.
func (m *maker) localProbe(ctx context.Context, r *recipe.Recipe, overrides []string) (*job.Spec, error) {
	if m.detects || standsIn(r) { // without the teacher, the images may have no labels
		return m.probeSpec(ctx, r, overrides)
	}
	return m.spec(r, overrides)
}
