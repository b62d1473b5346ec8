package plan

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/settings"
	"pupil/internal/base/usage"
	"pupil/internal/teach/dryrun"
	"pupil/internal/zoo/stock"
)

// limits bound what the trained student may cost. Zero means no limit.
type limits struct {
	milliseconds, megabytes float64

	time func(dryrun.Student) (milliseconds float64, err error)
}

// candidate is a possible student, at the largest input size that the limits allow, or else at its smallest.
type candidate struct {
	weights stock.Model // zero: the user's own
	network dryrun.Student
	cuts    bool // It may lose weights to fit. Its costs are those of the whole network until then.

	milliseconds, megabytes float64
}

// Input sizes, in pixels.
const (
	leastInput = 96  // at which a network for ImageNet is of use
	ampleInput = 160 // below which more pixels gain more than a better network does
	cutInput   = 128 // the same for the default student where it may be cut; see docs/defaults.md
	mostInput  = 320
	inputStep  = 32
)

// leastCut is the lowest limit in megabytes that a network is cut to.
const leastCut = 3

func (c Config) limited() bool { return c.MaxMilliseconds > 0 || c.MaxMegabytes > 0 }

// inIntegers reports whether the flags ask for a student that computes in integers.
func (c Config) inIntegers() bool {
	return c.Integer || slices.ContainsFunc(c.Set, func(o string) bool { return settings.Key(o) == "student.integer" && !strings.HasSuffix(o, "=0") })
}

// best says what the run is to leave beside its student.
func (c Config) best() recipe.Best {
	return recipe.Best{
		Model: c.Best, Accuracy: c.MinAccuracy,
		Milliseconds: cmp.Or(c.MaxMilliseconds, c.keptMilliseconds), Megabytes: cmp.Or(c.MaxMegabytes, c.keptMegabytes),
	}
}

// withinLimits finds the students that are small and fast enough, before any is downloaded, and refuses limits that none can meet. Without limits it returns nil.
func (c Config) withinLimits(s *survey, classes int) ([]candidate, error) {
	if c.MaxMilliseconds > 0 && c.inIntegers() {
		return nil, usage.Errorf("--max-ms is a time on this machine, but a student for --integer is made for a chip; bound it with --flash and --ram, or leave out --integer")
	} else if !c.limited() || s.replaces || s.traits().Detected || s.start != nil && s.start.Patch > 0 { // see limitDetector; the recipe refuses a transformer
		return nil, nil
	} else if c.Start == None {
		return nil, usage.Errorf("--max-ms and --max-mb choose among pretrained networks; remove either them or --start-from none")
	}
	cuts := s.traits().Solvable && classes > 1 && !c.Faces && !c.Integer // Only such cuts have been measured.
	return limits{c.MaxMilliseconds, c.MaxMegabytes, dryrun.Student.Milliseconds}.shortlist(c.candidates(s.given.model, s.start, classes, cuts))
}

// candidates lists the networks that the flags leave open, the most accurate first, each at its smallest input size. A job that may cut a stock student
// does without the medium one, which is behind the large one at its size and at its time.
func (c Config) candidates(teacher, start *recipe.Model, classes int, cuts bool) (all []candidate) {
	n := dryrun.Student{Width: 1, Size: leastInput, Channels: 3}
	if teacher != nil {
		n.Outputs, n.Projection = teacher.Outputs, teacher.Features
	} else if c.Teacher != None { // it is chosen later
		n.Projection = stock.TeacherFeatures
	}
	if classes > 1 {
		n.Outputs = classes
	}
	if s := start; s != nil {
		n.Architecture, n.Width, n.Widths, n.Size, n.Channels = s.Architecture, s.Width, s.Widths, min(s.Size, leastInput), s.Channels
		return []candidate{{network: n}}
	}
	for _, s := range stock.ByCost {
		if s.Model == stock.SmallStudent || !c.Small && (!cuts || s.Model == stock.LargeStudent) {
			n.Architecture = s.Architecture
			all = append(all, candidate{weights: s.Model, network: n, cuts: cuts})
		}
	}
	return all
}

// adopt reports what a candidate costs, and returns the largest input size that --max-ms allows it, or else 0.
func (p planner) adopt(c candidate) (maxSize int) {
	var costs []string
	if p.MaxMegabytes > 0 {
		costs = append(costs, fmt.Sprintf("at most %g MB", roundUp(c.megabytes)))
	}
	if p.MaxMilliseconds > 0 {
		maxSize = c.network.Size
		costs = append(costs, fmt.Sprintf("up to %d pixels, which take %g ms per image on this machine", maxSize, roundUp(c.milliseconds)))
	}
	p.notice(fmt.Sprintf("within the limits: %s, %s", c.network.Architecture, strings.Join(costs, ", ")))
	return maxSize
}

// shortlist measures the candidates, and returns those within the limits, the most promising first. The last one given must be the cheapest.
func (l limits) shortlist(all []candidate) (within []candidate, err error) {
	var c candidate
	own, ample := l, ampleInput
	for _, next := range all {
		if own = l; next.cuts && l.megabytes >= leastCut {
			own.megabytes = 0
		}
		if c, err = own.resized(next.network, mostInput); err != nil {
			return nil, err
		}
		if c.weights, c.cuts = next.weights, next.cuts; own.allow(c) {
			within = append(within, c)
		}
	}
	if len(within) == 0 {
		return nil, usage.Mark(own.refusal(c))
	} else if c.cuts {
		ample = cutInput
	}
	slices.SortStableFunc(within, func(a, b candidate) int { return cmp.Compare(min(b.network.Size, ample), min(a.network.Size, ample)) })
	return within, nil
}

func (l limits) allow(c candidate) bool {
	return !exceeds(c.megabytes, l.megabytes) && !exceeds(c.milliseconds, l.milliseconds)
}

// largest finds by bisection the largest whole number in a range whose network is within the limits. If there is none, it returns the least, with its costs.
func (l limits) largest(least, most int, network func(int) (dryrun.Student, error)) (found int, c candidate, err error) {
	for low, at := least, most; low <= most; at = (low + most) / 2 {
		var next candidate
		if next.network, err = network(at); err == nil {
			next.megabytes, err = next.network.Megabytes()
		}
		if err == nil && l.milliseconds > 0 {
			next.milliseconds, err = l.time(next.network)
		}
		if err != nil {
			return 0, c, fmt.Errorf("measure %s: %w", next.network.Architecture, err)
		}
		if l.allow(next) || at == least {
			found, c, low = at, next, at+1
		} else {
			most = at - 1
		}
	}
	return found, c, nil
}

// resized returns a network at the largest input within the limits, from its own up to so many pixels.
func (l limits) resized(n dryrun.Student, most int) (candidate, error) {
	first := n.Size
	_, c, err := l.largest(0, max(0, most-first)/inputStep, func(steps int) (dryrun.Student, error) {
		n.Size = first + steps*inputStep
		return n, nil
	})
	return c, err
}

// refusal says which limits even the cheapest candidate exceeds, and what can be reached.
func (l limits) refusal(c candidate) error {
	const int8Gain = 3 // an export in int8 is about this many times smaller
	var reasons []string
	if exceeds(c.milliseconds, l.milliseconds) {
		reasons = append(reasons, fmt.Sprintf("--max-ms %g is too low: the fastest choice, %s at %d pixels, takes %g ms per image on this machine",
			l.milliseconds, c.network.Architecture, c.network.Size, roundUp(c.milliseconds)))
	}
	if exceeds(c.megabytes, l.megabytes) {
		name, least := c.network.Architecture, c.megabytes
		if c.cuts {
			name, least = "a cut "+name, min(least, leastCut)
		}
		reasons = append(reasons, fmt.Sprintf("--max-mb %g is too low: the smallest choice, %s, needs --max-mb %g", l.megabytes, name, roundUp(least)))
		c.network.Projection = 0 // exports leave it out
		if exported, err := c.network.Megabytes(); err == nil && min(exported, least)/int8Gain <= l.megabytes {
			reasons = append(reasons, fmt.Sprintf("`pupil export --for tflite --precision int8` then shrinks it to about %g MB", roundUp(min(exported, least)/int8Gain)))
		}
	}
	return errors.New(strings.Join(reasons, "; "))
}

func exceeds(cost, limit float64) bool { return limit > 0 && cost > limit }

// roundUp rounds a cost up to two decimals, so that it can be given as a limit.
func roundUp(cost float64) float64 { return math.Ceil(100*cost) / 100 }
