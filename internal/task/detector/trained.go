package detector

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
)

// Trained is the Finder of a detector that was trained on classes of its own, such as a YOLO or a student. It chooses among those, and renames or merges them.
type Trained struct {
	Calibration task.Calibration // the detector's thresholds, one for all of its classes or one for each; nil: the task's default
	Most        int              // boxes of the chosen classes in an image; 0: any number

	classes, own []string
	chosen       []int // for each of its own classes, one of classes; -1: none
}

// TrainedThreshold is the score from which a box of a YOLO counts, as in Ultralytics.
const TrainedThreshold = 0.25

// Keeper says which boxes of an image a job keeps of a trained detector. It has room for a fixed number.
type Keeper struct {
	Ample  bool   // there is room for a crowd
	Wanted []bool // the detector's classes that share the room where not all boxes fit; nil: the best boxes get it
}

// NewKeeper returns the one for a detector's convention. A detector that limits its boxes does so after the choice of classes, and so needs room for
// those of other classes too.
func NewKeeper(c yolo.Convention) Keeper { return Keeper{Ample: c.Most > 0} }

// Keeper returns the one with which no crowd of other classes can hide the chosen ones.
func (t *Trained) Keeper() Keeper {
	k := Keeper{Ample: true}
	for _, class := range t.chosen {
		k.Wanted = append(k.Wanted, class >= 0)
	}
	return k
}

// Width returns the number of values that are kept of an image.
func (k Keeper) Width() int {
	const usual, ample = 300, 1000 // boxes
	if k.Ample {
		return ample * boxes.ListWidth
	}
	return usual * boxes.ListWidth
}

// Keep returns those values, for a detector's map of so many classes.
func (k Keeper) Keep(m *task.Map, classes int) []float32 {
	values, found := make([]float32, k.Width()), unlimited(*m, classes, doubtful*TrainedThreshold)
	if room := len(values) / boxes.ListWidth; k.Wanted != nil && len(found) >= room {
		found = shareRoom(slices.DeleteFunc(found, func(f boxes.Found) bool { return !k.Wanted[f.Class] }), room)
	}
	copy(values, boxes.List(found))
	return values
}

// shareRoom keeps so many of some ranked boxes. The best get half of the room, and for the rest the classes take turns, so that a rare one stays.
func shareRoom(ranked []boxes.Found, room int) []boxes.Found {
	if len(ranked) <= room {
		return ranked
	}
	order, turns, taken := make([]int, len(ranked)), make([]int, len(ranked)), map[int]int{}
	for i, f := range ranked {
		if order[i] = i; i >= room/2 {
			taken[f.Class]++
			turns[i] = taken[f.Class]
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(turns[a], turns[b]) })
	slices.Sort(order[:room])
	return subset.Pick(ranked, order[:room])
}

// Full reports whether some kept values have no room left.
func Full(values []float32) bool {
	return len(values) > 0 && len(boxes.Listed(values, faintest))*boxes.ListWidth == len(values)
}

// unlimited is boxes.Decode without the map's limit.
func unlimited(m task.Map, classes int, least float64) []boxes.Found {
	m.Most = 0
	return boxes.Decode(&m, classes, least)
}

// NewTrained looks for each class among a detector's own: by its sources if it has any, and else by its name. A source may be a number.
func NewTrained(own, classes []string, sources map[string][]string) (*Trained, error) {
	t := &Trained{classes: classes, own: own, chosen: slices.Repeat([]int{-1}, len(own))}
	for k, class := range classes {
		names := sources[class]
		if names == nil && classname.Index(own, class) >= 0 {
			names = []string{class}
		}
		for _, name := range names {
			i := classname.Index(own, name)
			if number, err := strconv.Atoi(name); i < 0 && err == nil && number < len(own) {
				i = number
			}
			if i < 0 {
				return nil, t.lacks([]string{name})
			} else if other := t.chosen[i]; other >= 0 && other != k {
				return nil, fmt.Errorf("the detector's class %.80q is given to both %.80q and %.80q; choose one", own[i], classes[other], class)
			}
			t.chosen[i] = k
		}
	}
	return t, nil
}

// Require returns an error unless the detector has some of the classes, and at least one of all.
func (t *Trained) Require(classes []string) error {
	missing := subset.Pick(t.classes, t.unknown())
	if len(missing) < len(t.classes) {
		missing = slices.DeleteFunc(missing, func(class string) bool { return !slices.Contains(classes, class) })
	}
	if len(missing) > 0 {
		return t.lacks(missing)
	}
	return nil
}

func (t *Trained) lacks(names []string) error {
	const most = 80
	return fmt.Errorf("the detector has no class %.200q; choose among its own with --classes, where NAME=CLASS|CLASS renames or merges some: %s",
		strings.Join(names, ", "), plain.Text(task.Some(t.own, most)))
}

func (t *Trained) unknown() []int {
	return subset.Where(len(t.classes), func(k int) bool { return !slices.Contains(t.chosen, k) })
}

// Find implements Finder, for the values of a Keeper.
func (t *Trained) Find(values []float32) []boxes.Found {
	return t.choose(boxes.Listed(values, faintest))
}

// choose gives some ranked boxes their new classes. Merged classes may repeat an object, so only their boxes are suppressed again.
func (t *Trained) choose(ranked []boxes.Found) (found []boxes.Found) {
	sources, stays := map[int]int{}, map[boxes.Found]bool{}
	for _, k := range t.chosen {
		sources[k]++
	}
	for _, f := range ranked {
		if f.Class = t.chosen[f.Class]; f.Class >= 0 {
			found = append(found, f)
		}
	}
	for _, f := range boxes.Distinct(found) {
		stays[f] = true
	}
	return boxes.First(slices.DeleteFunc(found, func(f boxes.Found) bool {
		defer delete(stays, f) // an exact copy goes too
		return sources[f.Class] > 1 && !stays[f]
	}), t.Most)
}

// Predict implements Finder, for the detector's own map. A merged class has the lowest threshold of its parts.
func (t *Trained) Predict(m *task.Map, o task.Options) task.Prediction {
	thresholds := slices.Repeat([]float64{1}, len(t.classes))
	for i, own := range boxes.Thresholds(t.Calibration, len(t.own)) {
		if k := t.chosen[i]; k >= 0 {
			thresholds[k] = min(thresholds[k], cmp.Or(o.Threshold, own))
		}
	}
	return boxes.NewPrediction(t.choose(unlimited(*m, len(t.own), min(faintest, boxes.Least(o, thresholds)))), t.classes, m.Width, m.Height, thresholds...)
}

func (t *Trained) names() []string { return t.classes }

// survey gives all classes one threshold: a third of a typical image's best score, and at least the usual one. A class is seen if one box reaches that.
func (t *Trained) survey(images [][]boxes.Found) []Class {
	var best []float64
	for _, found := range images {
		if len(found) > 0 && found[0].Score >= TrainedThreshold {
			best = append(best, found[0].Score)
		}
	}
	all := slices.Repeat([]Class{{Threshold: max(TrainedThreshold, sure*vector.Median(best))}}, len(t.classes))
	for _, found := range images {
		for _, f := range found {
			if c := &all[f.Class]; f.Score >= c.Threshold {
				c.Clearest = max(c.Clearest, f.Score)
			}
		}
	}
	return all
}

// judge also marks the classes that the detector lacks, so that their objects are not taught as background.
func (t *Trained) judge(found []boxes.Found, thresholds []float64) []boxes.Found {
	taught := Certainties(found, thresholds[0])
	for _, k := range t.unknown() {
		taught = append(taught, boxes.Found{Class: k, Score: boxes.Unsought})
	}
	return taught
}
