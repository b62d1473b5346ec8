package boxes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// usualDetections is how many of an image's detections of a class are ranked, as for COCO. With more objects than that, it is twice their number.
const usualDetections = 100

// NewScorer measures the average precision at an IoU of 0.5 (AP50) as pycocotools does, over the classes that the labels have. The Scorer is a
// task.Calibrator.
func (Task) NewScorer() task.Scorer { return newScorer() }

func newScorer() *scorer { return &scorer{others: map[string]bool{}} }

// Details is the type of Score.Details.
type Details struct {
	AP      float64      `json:"ap"` // the mean over the IoUs from 0.5 to 0.95
	Classes []ClassScore `json:"classes"`

	// Of the boxes that reach the threshold:
	Precision float64 `json:"precision"`
	Recall    float64 `json:"recall"`
}

// ClassScore is how well one class is found.
type ClassScore struct {
	Class      string   `json:"class"`
	Objects    int      `json:"objects"`
	AP50       float64  `json:"ap50"`
	AP         float64  `json:"ap"`
	CountError *float64 `json:"count_error"` // the mean absolute error in the images without a crowd of this class; nil: there are none
}

type scorer struct {
	records []record // by class
	images  int
	groups  confidence.Groups
	groupOf []string        // by image
	others  map[string]bool // classes of the labels that have no logit
	packed  bool            // an image has more objects than usualDetections
}

// record is what has been seen of a class.
type record struct {
	name              string
	outcomes          []outcome
	objects           []int // by image
	counted, miscount int   // images without a crowd, and the sum of their counts' errors
}

func (s *scorer) Add(prediction task.Prediction, truth task.Truth) error {
	if truth.Target == "" {
		return nil
	}
	label, err := target.DecodeObjects(truth.Target)
	if err != nil {
		return err
	}
	p := prediction.(Prediction)
	if s.records == nil {
		s.records = make([]record, len(p.Classes))
	}
	labels, found := map[string][]target.Box{}, make([][]Found, len(p.Classes))
	for _, b := range label.Boxes {
		b.Box = b.Box.Scaled(float64(p.Width), float64(p.Height))
		labels[b.Class] = append(labels[b.Class], b)
	}
	for _, f := range p.ranked {
		f.Box = f.Box.Scaled(float64(p.Width), float64(p.Height))
		found[f.Class] = append(found[f.Class], f)
	}
	var matched, boxes int
	for k, name := range p.Classes {
		if s.records[k].name = name; slices.Contains(label.Unsought, name) {
			s.records[k].objects = append(s.records[k].objects, 0)
			continue
		}
		matched += s.add(&s.records[k], found[k], p.Counts[name], labels[name])
		boxes += p.Counts[name] + len(labels[name])
		delete(labels, name)
	}
	s.groups.Add(truth.Group, float64(boxes-2*matched)/float64(max(1, boxes)))
	for name := range labels {
		s.others[name] = true
	}
	s.images, s.groupOf = s.images+1, append(s.groupOf, truth.Group)
	return nil
}

// add takes an image's detections of a class, of which the first count reach the threshold. It returns how many of those are right.
func (s *scorer) add(r *record, ranked []Found, count int, labels []target.Box) (matched int) {
	objects, most := 0, usualDetections
	for _, b := range labels {
		if !b.Crowd {
			objects++
		}
	}
	if objects > most {
		most, s.packed = 2*objects, true
	}
	for rank, o := range match(ranked[:min(most, len(ranked))], labels) {
		o.image, o.printed = int32(s.images), rank < count
		if r.outcomes = append(r.outcomes, o); o.printed {
			matched += int(o.hit & 1)
		}
	}
	if r.objects = append(r.objects, objects); objects == len(labels) {
		r.counted, r.miscount = r.counted+1, r.miscount+max(count-objects, objects-count)
	}
	return matched
}

// total counts the objects, with each image some number of times.
func (r *record) total(times []int) (objects int) {
	for image, n := range r.objects {
		objects += times[image] * n
	}
	return objects
}

func (s *scorer) once() []int { return slices.Repeat([]int{1}, s.images) }

// ap50 needs sorted outcomes. It is NaN without objects.
func (s *scorer) ap50(times []int) float64 {
	var sum, classes float64
	for _, r := range s.records {
		if objects := r.total(times); objects > 0 {
			sum, classes = sum+averagePrecision(r.outcomes, 0, times, objects), classes+1
		}
	}
	return sum / classes
}

// details needs sorted outcomes.
func (s *scorer) details() (d Details, objects int) {
	once := s.once()
	for _, r := range s.records {
		c := ClassScore{Class: r.name, Objects: r.total(once)}
		if c.Objects == 0 {
			continue
		}
		c.AP50 = averagePrecision(r.outcomes, 0, once, c.Objects)
		for level := range levels {
			c.AP += averagePrecision(r.outcomes, level, once, c.Objects) / levels
		}
		if r.counted > 0 {
			c.CountError = new(float64(r.miscount) / float64(r.counted))
		}
		d.AP, d.Classes, objects = d.AP+c.AP, append(d.Classes, c), objects+c.Objects
	}
	found, given := s.tally()
	d.AP, d.Precision, d.Recall = d.AP/float64(len(d.Classes)), found/max(1, given), found/float64(objects)
	return d, objects
}

// tally counts the detections that reach their thresholds, and the right ones among them.
func (s *scorer) tally() (found, given float64) {
	once := s.once()
	for _, r := range s.records {
		right, wrong := r.tally(once)
		found, given = found+float64(right), given+float64(right+wrong)
	}
	return found, given
}

// tally counts the right and the wrong detections that reach the threshold, with each image some number of times.
func (r *record) tally(times []int) (right, wrong int) {
	for _, o := range r.outcomes {
		if hit := int(o.hit & 1); o.ignored&1 == 0 && o.printed {
			right, wrong = right+times[o.image]*hit, wrong+times[o.image]*(1-hit)
		}
	}
	return right, wrong
}

// Parts implements task.Itemiser. Any image can have false boxes.
func (s *scorer) Parts(times []int) map[string]task.Part {
	parts, images := map[string]task.Part{}, 0
	for _, n := range times {
		images += n
	}
	for _, r := range s.records {
		if objects := r.total(times); objects > 0 {
			p := task.Part{Value: averagePrecision(r.outcomes, 0, times, objects), Count: objects, Others: images}
			p.Found, p.False = r.tally(times)
			parts[r.name] = p
		}
	}
	return parts
}

func (s *scorer) Score() task.Score {
	for _, r := range s.records {
		slices.SortStableFunc(r.outcomes, func(a, b outcome) int { return cmp.Compare(b.score, a.score) })
	}
	score, others := task.Score{Name: "AP50", Perfect: 1}, task.Some(slices.Sorted(maps.Keys(s.others)), listed)
	d, objects := s.details()
	if objects == 0 {
		score.Text = "AP50: not measured, because no object is labelled with a class that the model knows"
		if others != "" {
			score.Text += "; the labels have " + others
		}
		return score
	}
	score.Value, score.Images, score.Details = s.ap50(s.once()), s.images, d
	score.SetMargin(max(task.Bootstrap(s.images, s.ap50), confidence.Margin(score.Value, objects)), &s.groups) // the former is 0 without mistakes
	score.Figure = fmt.Sprintf("AP50 %.1f%%", 100*score.Value)
	score.Text = fmt.Sprintf("AP50: %s on %s with %s; AP at IoU 0.5 to 0.95: %.1f%%",
		task.Percent(score), plural.Count(s.images, "image"), plural.Count(objects, "object"), 100*d.AP)
	score.Notes = d.notes(s.images)
	if s.packed {
		score.Notes = append(score.Notes, fmt.Sprintf("some images have more than %d objects of a class, so more boxes are ranked than COCO's %[1]d", usualDetections))
	}
	if others != "" {
		score.Notes = append(score.Notes, "not measured, because the model does not know them: "+others)
	}
	return score
}

// listed is the most classes that a line names.
const listed = 8

func (d Details) notes(images int) (lines []string) {
	var each, counts []string
	for _, c := range slices.SortedStableFunc(slices.Values(d.Classes), func(a, b ClassScore) int { return cmp.Compare(a.AP50, b.AP50) }) {
		each = append(each, fmt.Sprintf("%s %.1f%%", c.Class, 100*c.AP50))
		if c.CountError != nil {
			counts = append(counts, fmt.Sprintf("%s %.1f of %.1f", c.Class, *c.CountError, float64(c.Objects)/float64(images)))
		}
	}
	if len(each) > 1 {
		lines = append(lines, "AP50, weakest class first: "+task.Some(each, listed))
	}
	lines = append(lines, fmt.Sprintf("at the threshold: precision %.0f%%, recall %.0f%%", 100*d.Precision, 100*d.Recall))
	if counts != nil {
		lines = append(lines, "mean error of an image's count: "+task.Some(counts, listed))
	}
	return lines
}
