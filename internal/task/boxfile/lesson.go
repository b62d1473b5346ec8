package boxfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/data/annotation"
	"pupil/internal/data/classname"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

// Faint is the score below which a box is background at any threshold.
const Faint = detector.Threshold / 5

// Choice says which classes a student is to learn.
type Choice struct {
	Classes   []string            // nil: those that the detector clearly finds
	Sources   map[string][]string // for some of the Classes, the detector's names or numbers in place of their own
	Annotated map[string]bool     // the classes that annotations teach too
}

// Lesson is what a detector's results teach.
type Lesson struct {
	Classes []string
	Notes   []string // for the user

	Threshold float64 // the score from which a box is an object
	Repeats   int     // how many such boxes are dropped for overlapping a better one

	images   [][]boxes.Found // whose scores are certainties
	unsought []boxes.Found   // marks the classes that the detector does not find
}

// Judge selects and names the classes of some results, and turns their scores into certainties. It reorders the results.
func Judge(results *annotation.Detections, c Choice) (*Lesson, error) {
	if results.Conflict && len(c.Classes) == 0 {
		return nil, errors.New(naming(results))
	}
	least, repeats := threshold(results), 0
	for i, m := range results.Images {
		repeats += reaching(m.Boxes, least)
		results.Images[i].Boxes = distinct(m.Boxes)
		repeats -= reaching(results.Images[i].Boxes, least)
	}
	found, faint := census(results.Images, least)
	l := &Lesson{Classes: c.Classes, Threshold: least, Repeats: repeats}
	if len(found) == 0 {
		return nil, fmt.Errorf("no box in the unlabelled images has a score of %.2g or more", max(least, detector.Visible))
	} else if len(c.Classes) == 0 {
		l.Classes = found
		l.note(faint, "these classes are left out for having only faint boxes: %s; to learn one, list it with the others in --classes")
		if results.Unnamed != "" {
			l.Notes = append(l.Notes, naming(results))
		}
	}
	used, err := l.take(results.Images, c.Sources)
	if err != nil {
		return nil, err
	}
	var missing, unknown []string
	for k, sure := range l.judge() {
		if name := l.Classes[k]; !sure && c.Annotated[name] {
			unknown, l.unsought = append(unknown, name), append(l.unsought, boxes.Found{Class: k, Score: boxes.Unsought})
		} else if !sure {
			missing = append(missing, name)
		}
	}
	if len(unknown) == len(l.Classes) {
		missing = unknown
	}
	if missing != nil {
		return nil, errors.New("it has no clear box of " + list(missing) + ", but some of " + list(found) + "; " + naming(results))
	}
	l.note(unknown, "it has no clear box of %s, which the student learns from the annotations alone")
	l.note(slices.DeleteFunc(slices.Clone(found), func(name string) bool { return used[name] }), "its boxes of %s are not learned; --classes chooses the classes")
	return l, nil
}

// naming says how to give the detector's classes other names.
func naming(results *annotation.Detections) string {
	if results.Unnamed == "" {
		return "choose among these with --classes, where NAME=CLASS|CLASS renames or merges some"
	}
	return "its classes have only numbers, since " + results.Unnamed + "; name them with --classes NAME=NUMBER,NAME=NUMBER, or in a classes.txt next to the results"
}

func list(classes []string) string {
	const most = 12
	return plain.Text(task.Some(classes, most))
}

// note adds a note about some classes, if there are any.
func (l *Lesson) note(classes []string, format string) {
	if len(classes) > 0 {
		l.Notes = append(l.Notes, fmt.Sprintf(format, list(classes)))
	}
}

// reaching counts the boxes that have at least some score.
func reaching(all []annotation.Detection, score float64) (n int) {
	for _, d := range all {
		if d.Score >= score {
			n++
		}
	}
	return n
}

// distinct sorts an image's boxes by their scores, and drops those that repeat a better one, with its class or another. A box that is about as confident as the
// better one is an object of its own, unless both have one class and overlap more than Ultralytics allows.
func distinct(all []annotation.Detection) (kept []annotation.Detection) {
	const same, allowed = 0.9, 0.7     // IoU
	const confident, about = 0.7, 0.85 // a score, and a ratio of two
	slices.SortFunc(all, func(a, b annotation.Detection) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), slices.Compare(a.Box[:], b.Box[:]), cmp.Compare(a.Class, b.Class))
	})
	for _, d := range all {
		if !slices.ContainsFunc(kept, func(k annotation.Detection) bool {
			overlap := k.Box.IoU(d.Box)
			if d.Score >= max(confident, about*k.Score) {
				return overlap > allowed && k.Class == d.Class
			}
			return overlap > same || overlap > boxes.Overlap && k.Class == d.Class
		}) {
			kept = append(kept, d)
		}
	}
	return kept
}

// threshold returns the score from which a box of any class is sure. Unless the file states one, that is a third of a typical image's best score, and at least
// the default of Ultralytics and SAHI. A detector whose scores saturate needs more: DETR gives a typical object over 0.99, and most of its boxes at 0.5 are false.
func threshold(results *annotation.Detections) float64 {
	const ratio, highest = 50, 0.7 // between the odds of a typical best box and those of the threshold; and a score
	least := 0.25
	if results.Own {
		least = detector.Threshold
	}
	typical := typicalBest(results.Images, highest)
	saturated := min(typical/(typical+float64(ratio*(1-typical))), highest)
	return cmp.Or(results.Threshold, max(least, typicalBest(results.Images, least)/3, saturated))
}

// typicalBest is the median of the images' best scores, among those that reach some score.
func typicalBest(images []annotation.Detected, from float64) float64 {
	var all []float64
	for _, m := range images {
		best := 0.0
		for _, d := range m.Boxes {
			best = max(best, d.Score)
		}
		if best >= from {
			all = append(all, best)
		}
	}
	return vector.Median(all)
}

// census lists the detector's classes in the order of their numbers. A class is clear if one of its boxes reaches a threshold, and half of the highest score of all.
func census(images []annotation.Detected, threshold float64) (found, faint []string) {
	best, numbers, least := map[string]float64{}, map[string]int{}, max(threshold, detector.Visible)
	for _, m := range images {
		for _, d := range m.Boxes {
			best[d.Class], least = max(best[d.Class], d.Score), max(least, d.Score/2)
			numbers[d.Class], _ = strconv.Atoi(d.Number) // classes without a number are sorted by name
		}
	}
	for _, name := range slices.SortedFunc(maps.Keys(best), func(a, b string) int { return cmp.Or(cmp.Compare(numbers[a], numbers[b]), cmp.Compare(a, b)) }) {
		if best[name] >= least {
			found = append(found, name)
		} else {
			faint = append(faint, name)
		}
	}
	return found, faint
}

// take keeps the boxes of the lesson's classes, and returns the detector's names for these. Names that differ only in case or separators match.
func (l *Lesson) take(images []annotation.Detected, sources map[string][]string) (used map[string]bool, err error) {
	fold := func(name string) string { return strings.ToLower(classname.Spaced(name)) }
	exact, folded, used := map[string]int{}, map[string]int{}, map[string]bool{} // the classes count from 1 here
	for k, class := range l.Classes {
		names := sources[class]
		if names == nil {
			names = []string{class}
		}
		for _, name := range names {
			if other := exact[name]; other > 0 && other != k+1 {
				return nil, fmt.Errorf("--classes gives its class %.80q to both %.80q and %.80q; choose one", name, l.Classes[other-1], class)
			}
			exact[name], folded[fold(name)] = k+1, k+1
		}
	}
	numbers, classOf := maps.Clone(exact), map[[2]string]int{}
	for _, m := range images {
		for _, d := range m.Boxes {
			classOf[[2]string{d.Class, d.Number}] = 0
			delete(numbers, d.Class) // a detector of digits has names that look like numbers
		}
	}
	for key := range classOf {
		classOf[key] = cmp.Or(exact[key[0]], numbers[key[1]], folded[fold(key[0])])
	}
	l.images = make([][]boxes.Found, len(images))
	for i, m := range images {
		var taken []annotation.Detection
		for _, d := range m.Boxes {
			if k := classOf[[2]string{d.Class, d.Number}]; k > 0 {
				used[d.Class], taken = true, append(taken, annotation.Detection{Class: l.Classes[k-1], Score: d.Score, Box: d.Box})
			}
		}
		for _, d := range distinct(taken) { // merged classes may repeat an object
			l.images[i] = append(l.images[i], boxes.Found{Class: slices.Index(l.Classes, d.Class), Score: d.Score, Box: d.Box})
		}
	}
	return used, nil
}

// judge turns the scores into certainties, and reports for each class whether it has a sure box.
func (l *Lesson) judge() (sure []bool) {
	sure = make([]bool, len(l.Classes))
	for i, found := range l.images {
		l.images[i] = detector.Certainties(found, l.Threshold)
		for _, f := range l.images[i] {
			sure[f.Class] = sure[f.Class] || f.Score >= boxes.Sure
		}
	}
	return sure
}

// Sample returns the sure boxes of some of the images as labels.
func (l *Lesson) Sample() []string {
	var rows []float32
	for i, taught := range l.images {
		rows = boxes.AppendRows(rows, i, taught)
	}
	return detector.SureTargets(rows, len(l.images), l.Classes)
}
