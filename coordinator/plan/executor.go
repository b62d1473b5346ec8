package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
	"pupil/storage/npy"
)

// trialFolder holds the sample on which the workers try teachers, until the review.
const trialFolder = "trial"

// executor has a cluster's workers do what they can, and leaves the rest to this machine. No stage knows which of them computes. Only its methods use the fields
// of Config that reach a cluster. It sets such a function to nil in its own copy once the cluster has let it down.
type executor struct {
	machine
	own speed // that of the machine
	request

	outdated bool // the cluster takes no part in the trials
	measured bool // as in speed

	ahead *headStart // nil: the teacher has had none

	counted bool   // the user has been told of the sample
	tried   int    // the labelled images that each trial takes; 0: no trial has run
	packed  string // identifies the images in the trialFolder
}

func newExecutor(r request, here func(request) (machine, speed)) *executor {
	c := &executor{request: r, outdated: (r.ForCluster || r.Packed != nil) && r.Extract == nil}
	c.machine, c.own = here(r)
	return c
}

func (c *executor) speed() speed {
	s := c.own
	s.uploads, s.measured = c.Extract != nil, c.measured
	if s.deferred = c.Packed != nil || c.ForCluster && (c.Inclusive || !c.outdated); s.deferred {
		s.speedup = s.power
	}
	return s
}

// disk returns how many bytes are free for the run, or 0 if that is not known.
func (c *executor) disk() int64 {
	space := system.SpaceAt(string(c.work))
	if !c.own.here || space.Size == 0 {
		return 0
	}
	return max(1, space.Free)
}

func (c *executor) extract(ctx context.Context, d draft, o extract.Options, t extract.TeachConfig) (pass, error) {
	if c.Extract != nil && !npy.Named(o.Teacher.Model) {
		result, err := c.extractSample(ctx, d, o, t)
		if !errors.Is(err, ErrNoWorkers) {
			return pass{result, true}, err
		}
		c.Extract, c.TimeWorkers = nil, nil
		c.notice(fmt.Sprintf("this machine plans the job without the cluster: %v", err))
	}
	const share, least = 0.1, 0.5 // of the minutes, and in minutes; the workers do the rest sooner
	if c.speed().deferred && !t.Trial {
		t.Minutes = min(t.Minutes, max(c.budget.share(share), least))
	}
	return c.machine.extract(ctx, d, o, t)
}

// extractSample has the workers run a teacher on a sample. They store its features, so the job's run does not compute them again.
func (c *executor) extractSample(ctx context.Context, d draft, o extract.Options, t extract.TeachConfig) (*extract.Result, error) {
	from := d.split.train.data
	images, err := c.chooseSample(ctx, d, t)
	if err != nil {
		return nil, err
	}
	if err := c.packSample(ctx, from, images); err != nil {
		return nil, fmt.Errorf("pack a sample of the images: %w", err)
	}
	o.Train, o.Teacher.Head.Labelled, o.Teacher.Head.Unlabelled = trialFolder, 0, 0
	spec, err := o.Job(t)
	if err != nil {
		return nil, err
	}
	run, err := c.Extract(ctx, spec, t.Progress)
	if err != nil {
		return nil, err
	}
	result, err := extract.ReadReport(ctx, run, t)
	if s := c.speed(); err == nil {
		c.ahead.restorePace(o, &result.Look)
		result.Seconds *= float64(s.machines.Threads) / float64(s.cores) // from a worker's seconds to this machine's
	}
	return result, err
}

// packSample copies some images into the trialFolder, unless the last trial had the same ones.
func (c *executor) packSample(ctx context.Context, from *dataset.Dataset, images []int) error {
	wanted := fmt.Sprint(from.Digest(), images)
	if c.packed == wanted {
		return nil
	}
	c.packed = ""
	if err := c.work.remove(trialFolder); err != nil {
		return err
	}
	if err := c.work.copyImages(ctx, from, trialFolder, images, func(int, *dataset.Sample) {}); err != nil {
		return err
	}
	c.packed = wanted
	return nil
}

// chooseSample chooses the labelled images that a trial needs, some from each site, and enough unlabelled ones to give each worker as much to do. The unlabelled ones are a random
// choice that is the same for all teachers. If their features are all stored already, so are most likely those of the other images.
func (c *executor) chooseSample(ctx context.Context, d draft, t extract.TeachConfig) ([]int, error) {
	const shown = 48 // unlabelled images that a sheet needs
	labels, err := d.split.train.data.Labels(ctx)
	if err == nil && d.split.targets > 0 {
		var targets []string
		targets, err = d.split.train.data.Targets(ctx)
		labels = task.Labelled(targets)
	}
	if err != nil {
		return nil, err
	}
	s := c.speed()
	round, usual := s.machines.Workers*wire.ShardSize(0), trialImages(d)
	if t.Trial && t.Minutes > 0 {
		const slowest = 4 // times the best pace
		affordable, _ := allowance{t.Minutes, s.speedup}.afford(slowest*bestPace(d.views.Side, s.whole()), usual)
		c.tried = cmp.Or(c.tried, max(3*len(d.split.classes), round, affordable))
	}
	labelled := subset.Where(len(labels), func(i int) bool { return labels[i] >= 0 })
	images := subset.Pick(labelled, dataset.SpreadLabels(subset.Pick(labels, labelled), min(cmp.Or(d.teacher.labelled, usual), cmp.Or(c.tried, usual), usual)))
	if t.Trial && d.traits().Dense { // whose teacher is slow, and often rejected
		return images, nil
	}
	others := slices.DeleteFunc(random.New(random.PurposeLook, 1).Perm(len(labels)), func(i int) bool { return labels[i] >= 0 })
	sites, err := site.Numbers(ctx, d.split.train.data, job.Dataset{Sites: d.split.siteList()}.SiteNames())
	if err != nil {
		return nil, err
	}
	images = append(images, site.Sample(others, sites, site.TrialImages(len(d.split.classes), len(d.split.sites)))...)
	others = slices.DeleteFunc(others, func(i int) bool { return sites[i] != site.Home })
	total := (len(images) + shown + round - 1) / round * round
	images = append(images, others[:min(len(others), total-len(images))]...)
	slices.Sort(images)
	return images, nil
}

// int8Change spares this machine the default teachers, whose features int8 changes by about 2%.
func (c *executor) int8Change(ctx context.Context, o extract.Options) (float64, error) {
	if c.Extract != nil && (stock.DINOv2.Is(o.Teacher.Model) || stock.SigLIP.Is(o.Teacher.Model)) {
		return 0, nil
	}
	return c.machine.int8Change(ctx, o)
}

// guessStep returns the seconds that a step is likely to take, if timing is so costly that the lanes should be chosen first. Otherwise it returns 0.
func (c *executor) guessStep(s recipe.Summary) float64 {
	const pixel, images = 2e-7, 32 // seconds on one core; of a step
	if c.Extract == nil {
		return 0
	}
	return pixel * images * float64(s.Size*s.Size) / float64(c.speed().machines.Measuring)
}

func (c *executor) timeSteps(ctx context.Context, p probe, overrides []string) (stepTime, error) {
	const shortStep = 0.05                                            // seconds
	if c.Extract != nil && c.TimeWorkers != nil && !p.runsTeacher() { // workers do not report a teacher's share
		if timings := c.timeWorkers(ctx, p, shortStep); timings != nil {
			seconds := p.recipe.Measured(timings)
			p.recipe.Calibrate(seconds, timings)
			return stepTime{seconds: seconds}, nil
		}
	}
	return c.machine.timeSteps(ctx, p, overrides)
}

// calibrate tells the probe's recipe how fast the run's machines and links are, if timeSteps has not.
func (c *executor) calibrate(ctx context.Context, p probe, step stepTime) {
	const leastMinutes = 2 // of an inclusive budget
	_, workers := p.recipe.ClusterProbe(c.Joined)
	if c.TimeWorkers == nil || workers < 2 || c.measured {
		return
	}
	if c.Inclusive && c.budget.share(1) < leastMinutes {
		c.assumeCluster(ctx, fmt.Errorf("%v leaves no time for it", c.budget))
		return
	}
	if timings := c.timeWorkers(ctx, p, step.seconds); timings != nil {
		p.recipe.Calibrate(step.seconds, timings)
	}
}

// timeWorkers runs the recipe's ClusterProbe, whose steps take about so many seconds. It returns nil if that fails.
func (c *executor) timeWorkers(ctx context.Context, p probe, step float64) (timings []recipe.Timing) {
	const seconds = 60 // after which the run ends by itself, should this process be killed
	overrides, workers := p.recipe.ClusterProbe(c.Joined)
	defer c.work.remove(probeFolder)
	spec, err := p.smallJob(ctx, append(withoutSaving(max(20, int(seconds/step))), overrides...))
	if err == nil {
		bar := c.Progress("measuring the cluster", "steps")
		timings, err = c.TimeWorkers(ctx, spec, workers, bar.Set)
		bar.Close()
	}
	if err != nil {
		c.assumeCluster(ctx, err)
		return nil
	}
	if !c.measured {
		c.explain("measured the speed and the network of " + plural.Count(workers, "worker"))
	}
	c.measured = true
	return timings
}

// assumeCluster gives up measuring the cluster, which is no error.
func (c *executor) assumeCluster(ctx context.Context, why error) {
	if c.TimeWorkers = nil; ctx.Err() == nil {
		c.notice(fmt.Sprintf("the cluster was not measured, so its speed is assumed: %v", why))
	}
}
