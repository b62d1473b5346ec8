package plan

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/teach/extract"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/mem"
)

// skill is how a scripted teacher does.
type skill struct {
	seconds         float64 // for an image, on the scripted machine
	accuracy, named float64 // of its head, and of the classes' names alone
}

// usualSkills are by a word in the model's address. Under "" is any other network.
var usualSkills = map[string]skill{"dinov2": {0.05, 0.8, 0}, "siglip": {0.15, 0.88, 0.85}, "owlvit": {0.4, 0.9, 0}, "": {0.005, 0.6, 0}}

// script is an executor with two cores, which can also play a cluster's workers. It runs no network, and keeps a clock and a log.
type script struct {
	localMachine
	t       *testing.T
	skills  map[string]skill   // in place of the usual ones
	away    map[string]float64 // the coherence of unlabelled images, by the words of the skills; 0: it is not measured
	found   map[string][]int   // the images of each class at a site, likewise
	objects float64            // the size of those that a detector finds; 0: it reports none
	ample   int                // images from which a teacher's trial has no errors; 0: there is no such number
	elapsed time.Duration
	log     strings.Builder
	cache   map[string]bool // the features that have been computed, by model and image
}

func (s *script) now() time.Time        { return time.Unix(0, 0).Add(s.elapsed) }
func (s *script) spend(seconds float64) { s.elapsed += time.Duration(seconds * float64(time.Second)) }

func (s *script) note(format string, args ...any) {
	fmt.Fprintf(&s.log, "%4.0f s  %s\n", s.elapsed.Seconds(), fmt.Sprintf(format, args...))
}

// plan makes a job on the scripted machine.
func (s *script) plan(c Config) (*Result, error) {
	c.Notice, c.Detail = func(text string) { s.note("%s", text) }, func(text string) { s.note("(%s)", text) }
	if c.Progress == nil {
		c.Progress = func(string, string) task.Progress { return noProgress{} }
	}
	return makeOn(s.t.Context(), c, func(r request) (machine, speed) {
		s.localMachine = localMachine{r, 2, 2}
		return s, speedOf(r.Config, 2, 16<<30, 10<<30)
	})
}

func (*script) quantizes(*recipe.Model) bool { return true }

func (s *script) int8Change(context.Context, extract.Options) (float64, error) {
	s.spend(2)
	return 0.02, nil
}

func (s *script) extract(_ context.Context, d draft, o extract.Options, c extract.TeachConfig) (pass, error) {
	result := &extract.Result{Look: s.look(job.Dataset{Train: system.FileURL(filepath.Join(o.Folder, o.Train)), Sites: o.Sites}, o.Teacher, c, 1)}
	if s.objects > 0 {
		result.Targets = []string{target.Objects{Boxes: []target.Box{{Class: "cat", Box: target.Rect{0, 0, s.objects, s.objects}}}}.Encode()}
	}
	return pass{result, d.survey.sample}, nil
}

func (s *script) skill(model string) (name string, _ skill) {
	for word := range usualSkills {
		if word != "" && strings.HasPrefix(model, "hf:") && strings.Contains(model, word) {
			name = word
		}
	}
	return cmp.Or(name, "a network"), cmp.Or(s.skills[name], usualSkills[name])
}

// look plays a teacher's pass over a packed dataset, on some machines.
func (s *script) look(data job.Dataset, teacher job.Teacher, c extract.TeachConfig, machines int) (look wire.Look) {
	d := must(dataset.Open(s.t.Context(), testbucket.Open(s.t, data.Train)))
	labels, targets := must(d.Labels(s.t.Context())), must(d.Targets(s.t.Context()))
	sites := must(site.Numbers(s.t.Context(), d, data.SiteNames()))
	tried := site.Sample(subset.Where(len(labels), func(i int) bool { return labels[i] < 0 && len(targets[i]) == 0 }), sites, site.TrialImages(2, 1))
	var images, others []string
	for i, sum := range must(d.Sums(s.t.Context())) {
		if labels[i] >= 0 || len(targets) > 0 && targets[i] != "" {
			images = append(images, sum)
		} else if !c.Trial || slices.Contains(tried, i) && d.Manifest().Task == "" {
			others = append(others, sum)
		}
	}
	images = append(images[:min(len(images), cmp.Or(teacher.Head.Labelled, len(images)))], others[:min(len(others), cmp.Or(teacher.Head.Unlabelled, len(others)))]...)
	for _, sum := range images {
		if c.Minutes > 0 && look.Seconds >= 60*c.Minutes {
			break
		}
		seconds := s.compute(teacher.Model, sum) + s.compute(teacher.Second.Model, sum)
		if look.Seen, look.Seconds = look.Seen+1, look.Seconds+seconds; seconds == 0 {
			look.Cached++
		}
	}
	name, does := s.skill(teacher.Model)
	if 0 < s.ample && s.ample <= look.Seen && name != "a network" {
		does.accuracy = 1
	}
	if look.Images = len(images); c.Trial {
		look.Accuracy, look.Tried, look.Figure = does.accuracy, look.Seen, fmt.Sprintf("%.0f%%", 100*does.accuracy)
	}
	if coherence := s.away[strings.TrimPrefix(name, "a network")]; c.Trial && len(others) > 0 {
		seen := len(others) * look.Seen / look.Images
		look.Tried, look.Sites = look.Tried-seen, []wire.SiteLook{{Site: data.Sites, Images: seen, Coherence: coherence, Classes: s.found[name]}}
	} else if data.Sites == "" {
		look.Coherence = coherence
	}
	if c.Trial && teacher.Head.Prompt != "" {
		look.Named = does.named
	}
	s.note("> %s sees %d of %d images; trial: %t, machines: %d", name, look.Seen, look.Images, c.Trial, machines)
	s.spend(look.Seconds / float64(machines))
	return look
}

// compute returns the seconds that a model, which may be "", takes for an image.
func (s *script) compute(model, image string) float64 {
	if model == "" || s.cache[model+image] {
		return 0
	}
	s.cache[model+image] = true
	_, does := s.skill(model)
	return does.seconds
}

// stepSeconds is how long two cores take for a step of a job.
func stepSeconds(spec *job.Spec) float64 {
	side := cmp.Or(spec.Student.TrainSize, spec.Student.Size)
	return 5e-7 * float64(spec.Batch*(3000+side*side))
}

func (s *script) timeSteps(ctx context.Context, p probe, overrides []string) (stepTime, error) {
	spec, err := p.job(ctx, append(withoutSaving(60), overrides...))
	if err != nil {
		return stepTime{}, err
	}
	s.note("> steps of %d images at %d pixels are timed", spec.Batch, cmp.Or(spec.Student.TrainSize, spec.Student.Size))
	step := stepTime{seconds: stepSeconds(spec)}
	if s.spend(1 + p.duration().Seconds()); p.runsTeacher() {
		step.teacher = 0.5
	}
	return step, s.work.remove(probeFolder)
}

// timedCluster gives a job four workers that can only be timed.
func (s *script) timedCluster(c *Config) {
	c.ForCluster, c.Workers, c.Joined, c.Cores = true, 4, 4, 2
	c.TimeWorkers = func(_ context.Context, spec *job.Spec, workers int, _ func(int, int)) ([]recipe.Timing, error) {
		s.note("> %d workers time steps of %d images at %d pixels", workers, spec.Batch, cmp.Or(spec.Student.TrainSize, spec.Student.Size))
		s.spend(5)
		return slices.Repeat([]recipe.Timing{{Threads: 2, Lanes: spec.Lanes / workers, Computing: stepSeconds(spec) / float64(workers), Exchange: 0.01}}, workers), nil
	}
}

// cluster gives a job four workers that also try teachers and find faces.
func (s *script) cluster(c *Config) {
	s.timedCluster(c)
	c.Extract = func(ctx context.Context, spec *job.Spec, _ func(int, int)) (storage.Bucket, error) {
		run, look := mem.New(), s.look(spec.Dataset, *spec.Teacher, extract.TeachConfig{Trial: spec.Teacher.Report == job.ReportTrial}, c.Workers)
		return run, storage.WriteAll(ctx, run, "report.json", testfile.Marshal(s.t, look))
	}
	c.FindFaces = func(ctx context.Context, r FaceRound) (int, error) {
		s.note("> the workers find the faces of %d images", len(r.Images))
		return len(r.Images), r.Cropper.Crop(ctx, r.Images, 1, r.Take)
	}
}

// busyCluster is a cluster that another user takes after its first trial.
func (s *script) busyCluster(c *Config) {
	s.cluster(c)
	idle, trials := c.Extract, 0
	c.Extract = func(ctx context.Context, spec *job.Spec, progress func(int, int)) (storage.Bucket, error) {
		if trials++; trials > 1 {
			return nil, ErrNoWorkers
		}
		return idle(ctx, spec, progress)
	}
}

// bucket makes a job's images the sample of many more, which a cluster's workers have counted.
func (s *script) bucket(c *Config, report wire.Packed) {
	s.cluster(c)
	var atSites []dataset.Image
	c.Sites = slices.Clone(c.Sites)
	for i, place := range c.Sites {
		for _, image := range must(intake.OpenSource(s.t.Context(), place, source.Options{})).Images {
			image.Name = site.Mark(place, image.Name)
			atSites = append(atSites, image)
		}
		c.Sites[i] = "s3://photos/" + place
	}
	sample, source := mem.New(), must(intake.OpenSource(s.t.Context(), c.Pictures, source.Options{}))
	unlabelled, _, err := partition.Separate(source, nil, false)
	source.Images = append(append(source.Images, must(unlabelled, err)...), atSites...)
	if _, _, err := dataset.Import(s.t.Context(), sample, source, dataset.ImportOptions{}); err != nil {
		s.t.Fatal(err)
	}
	c.Pictures = "s3://photos/all"
	c.Packed = &Packed{
		Train: "s3://runs/packed/train", Test: "s3://runs/packed/test", Report: report, Sample: sample, Open: func(string) storage.Bucket { return sample },
		Rest: &job.Pack{Images: c.Pictures, For: job.PackForTrain},
	}
}
