package plan

import (
	"cmp"
	"context"
	"math"
	"time"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/job"
	"pupil/internal/teach/dryrun"
	"pupil/internal/teach/extract"
)

// SpeedsVariable holds [Speeds] as JSON. The proving ground sets it, so that a build makes the same job on any machine.
const SpeedsVariable = "PUPIL_INTERNAL_SPEEDS"

// Speeds describe a machine by the seconds that all of its cores need together for each kind of work.
type Speeds struct {
	Cores       int     `json:"cores"`
	Image       float64 `json:"image"`       // to read, check and pack one
	Loading     float64 `json:"loading"`     // to open a network, and to fit its head or start its worker
	Transformer float64 `json:"transformer"` // for a multiply-add in int8
	Convolution float64 `json:"convolution"` // for a multiply-add of any other network
	Weight      float64 `json:"weight"`      // for Muon's update of one
}

// view returns the seconds that a network, which may be nil, takes for an image of some size. A size of 0 is its own.
func (s Speeds) view(m *recipe.Model, size int) float64 {
	if m == nil || m.Size == 0 {
		return 0
	}
	scale, each := float64(cmp.Or(size, m.Size))/float64(m.Size), s.Convolution
	if m.Patch > 0 {
		each = s.Transformer
	}
	return each * float64(m.MultiplyAdds) * scale * scale
}

// scriptedMachine computes on this machine, but its clock goes by Speeds. Its plans depend neither on the real time, nor on what the caches of features and
// models hold.
type scriptedMachine struct {
	localMachine
	elapsed float64        // seconds
	seen    map[string]int // the images that each network has seen, which are the first ones of every later pass
}

func newScriptedMachine(r request) (machine, speed) {
	const memory, cache = 16 << 30, 10 << 30
	s := speedOf(r.Config, r.Speeds.Cores, memory, cache)
	s.stocked = true
	return &scriptedMachine{request: r, seen: map[string]int{}}, s
}

func (s *scriptedMachine) now() time.Time {
	return time.Unix(0, int64(s.elapsed*float64(time.Second)))
}

func (s *scriptedMachine) surveyed(images int) { s.elapsed += s.Speeds.Image * float64(images) }

func (*scriptedMachine) quantizes(*recipe.Model) bool { return true }

func (s *scriptedMachine) int8Change(ctx context.Context, o extract.Options) (float64, error) {
	s.elapsed += 2 * s.Speeds.Loading
	return s.localMachine.int8Change(ctx, o)
}

// extract turns the limit of time into one of images.
func (s *scriptedMachine) extract(ctx context.Context, d draft, o extract.Options, c extract.TeachConfig) (pass, error) {
	const least = 9 // images, from which two cores show a pace
	name := o.Teacher.Model + " " + o.Teacher.Second.Model
	each, before := s.Speeds.view(d.teacher.model, o.Teacher.Size)+s.Speeds.view(d.teacher.second.model, 0), s.seen[name]
	if c.Minutes > 0 && each > 0 {
		c.Images = before + max(least, int(math.Min(60*c.Minutes/each, math.MaxInt32)))
	}
	c.Minutes = 0
	result, err := s.localMachine.extract(ctx, d, o, c)
	if err != nil {
		return result, err
	}
	result.Cached = min(before, result.Seen)
	result.Seconds = each * float64(result.Seen-result.Cached)
	s.seen[name] = max(before, result.Seen)
	s.elapsed += s.Speeds.Loading + result.Seconds + each*float64(result.HeldOut())
	return result, nil
}

// timeSteps counts a step's work. The backward pass takes twice as long as the forward pass of the layers that are trained.
func (s *scriptedMachine) timeSteps(ctx context.Context, p probe, overrides []string) (step stepTime, err error) {
	const least = 6 // steps that a real timing takes
	defer s.work.remove(probeFolder)
	spec, err := p.job(ctx, append(withoutSaving(least), overrides...))
	if err != nil {
		return step, err
	}
	j, err := dryrun.Open(ctx, spec)
	if err != nil {
		return step, err
	}
	g := j.Trained.Graph()
	frozen, err := g.Stages(spec.Student.Freeze)
	if err != nil {
		return step, err
	}
	weights, work := costOf(g)
	for _, o := range g.Ops[len(frozen):] {
		work += 2 * g.Outline(o).MultiplyAdds
	}
	if step.seconds = s.Speeds.Convolution * float64(work) * float64(spec.Batch); spec.Optimizer.Name == job.OptimizerMuon {
		step.seconds += s.Speeds.Weight * float64(weights)
	}
	if p.runsTeacher() {
		teacher := s.Speeds.view(p.draft.teacher.model, spec.Teacher.Size) * float64(spec.Batch)
		step = stepTime{step.seconds + teacher, teacher / (step.seconds + teacher)}
	}
	s.elapsed += s.Speeds.Loading + max(least*step.seconds, p.duration().Seconds())
	return step, nil
}
