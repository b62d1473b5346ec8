package boxes

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// A calibration for boxes is the score from which a box counts: one for all classes, or one for each.

// enoughObjects is the fewest labelled objects on which thresholds are chosen.
const enoughObjects = 10

// Check wants a class, and a calibration that fits the classes.
func (Task) Check(names []string, c task.Calibration) error {
	if len(names) == 0 {
		return errors.New("boxes need at least one class")
	}
	if c != nil && len(c) != 1 && len(c) != len(names) || slices.ContainsFunc(c, func(t float64) bool { return !(t > 0 && t < 1) }) {
		return errors.New("boxes need one threshold between 0 and 1, or one for each class")
	}
	return nil
}

// Thresholds returns the threshold of each of some classes, given a calibration that may be nil. The result is never empty.
func Thresholds(c task.Calibration, classes int) []float64 {
	if len(c) == 0 {
		c = task.Calibration{Threshold}
	}
	if len(c) == classes {
		return c
	}
	return slices.Repeat(c[:1], max(1, classes))
}

// calibrationOf stores equal thresholds as one.
func calibrationOf(thresholds []float64) task.Calibration {
	if slices.Min(thresholds) == slices.Max(thresholds) {
		return thresholds[:1]
	}
	return thresholds
}

// Calibrate chooses a threshold for all classes together, and then lets each class move away from that.
func (s *scorer) Calibrate() task.Calibration {
	var all curve
	curves := make([]curve, len(s.records))
	for k := range s.records {
		curves[k].add(&s.records[k])
		all.add(&s.records[k])
	}
	if all.objects < enoughObjects {
		return nil
	}
	common, thresholds := all.best(Threshold), make([]float64, len(curves))
	for k := range curves {
		if thresholds[k] = common; 0 < curves[k].objects && curves[k].objects < all.objects {
			thresholds[k] = curves[k].best(common)
		}
	}
	return calibrationOf(thresholds)
}

// The range of the thresholds that are tried, in percent.
const lowestPercent, highestPercent = 5, 95

// curve says how some classes fare at each threshold, in percent.
type curve struct {
	objects      int
	found, given [highestPercent + 1]int // right boxes at an IoU of 0.5, and all boxes
	miscount     [highestPercent + 1]int // the sum of the errors of each image's count, and of each class's total
}

func (c *curve) add(r *record) {
	for _, n := range r.objects {
		c.objects += n
	}
	for percent := lowestPercent; percent <= highestPercent; percent++ {
		lacking := slices.Clone(r.objects)
		for _, o := range r.outcomes {
			if o.ignored&1 == 0 && o.score >= float64(percent)/100 {
				c.found[percent] += int(o.hit & 1)
				c.given[percent]++
				lacking[o.image]--
			}
		}
		total := 0
		for _, n := range lacking {
			c.miscount[percent] += max(n, -n)
			total += n
		}
		c.miscount[percent] += max(total, -total) // the images' errors alone would favour too few boxes
	}
}

// best returns the threshold at which the F1 score less a part of the counts' error per object is highest. A step away from the usual threshold must pay for
// itself, since on few objects the best is partly chance.
func (c *curve) best(usual float64) (chosen float64) {
	const part, toll = 0.25, 20 // the latter in objects' worth of F1, for a step of 1
	best, objects := math.Inf(-1), float64(c.objects)
	for percent := lowestPercent; percent <= highestPercent; percent++ {
		threshold := float64(percent) / 100
		f1 := float64(2*c.found[percent]) / float64(c.given[percent]+c.objects)
		if merit := f1 - (float64(part*float64(c.miscount[percent]))+float64(toll*math.Abs(threshold-usual)))/objects; merit > best {
			best, chosen = merit, threshold
		}
	}
	return chosen
}

// uncalibrated implements Traits.Uncalibrated.
func uncalibrated(targets []string) string {
	objects := 0
	for _, text := range targets {
		o, _ := target.DecodeObjects(text) // an image without a label has none
		if objects += len(slices.DeleteFunc(o.Boxes, func(b target.Box) bool { return b.Crowd })); objects >= enoughObjects {
			return ""
		}
	}
	return fmt.Sprintf("that takes %d objects, and its labels have %d", enoughObjects, objects)
}

// describeThresholds implements Traits.Calibrated.
func describeThresholds(names []string, c task.Calibration, images string) string {
	const change = "pupil predict --threshold changes that."
	switch {
	case c == nil && images == "":
		return fmt.Sprintf("A box counts from the default score of %.2f; %s", Threshold, change)
	case c == nil:
		return fmt.Sprintf("A box counts from the default score of %.2f, since choosing a threshold takes %d or more objects in the %s; %s",
			Threshold, enoughObjects, images, change)
	}
	score := fmt.Sprintf("a score of %.2f", c[0])
	if len(c) > 1 {
		score = "its class's threshold (" + listThresholds(names, c) + ")"
	}
	if images == "" {
		return "A box counts from " + score + ", at which the unlabelled images have about as many as the annotated ones; " +
			"if they really have more, lower it with pupil predict --threshold."
	}
	return "A box counts from " + score + ", which best balances missed and false boxes on the " + images + "."
}

func listThresholds(names []string, c task.Calibration) string {
	pairs, thresholds := make([]string, len(names)), Thresholds(c, len(names))
	for k, name := range names {
		pairs[k] = fmt.Sprintf("%s %.2f", plain.Text(name), thresholds[k])
	}
	return task.Some(pairs, listed)
}
