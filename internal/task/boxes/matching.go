package boxes

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/data/target"
)

// levels is the number of IoU thresholds, from 0.5 to 0.95.
const levels = 10

// outcome is what became of a detection. Bit i of a set stands for the IoU threshold i.
type outcome struct {
	score        float64
	image        int32
	hit, ignored uint16
	printed      bool // it reached the threshold
}

// candidate is a labelled object that a detection may have found.
type candidate struct {
	object  int
	overlap float64
}

// match pairs ranked detections with the labels of their class and image, all in pixels, as COCOeval.evaluateImg does. Each takes the free object
// that it overlaps most. Failing that it is ignored if it lies in a crowd.
func match(ranked []Found, labels []target.Box) []outcome {
	objects := slices.DeleteFunc(slices.Clone(labels), func(b target.Box) bool { return b.Crowd })
	crowds := slices.DeleteFunc(slices.Clone(labels), func(b target.Box) bool { return !b.Crowd })
	near, taken, outcomes := neighbours(objects), make([]uint16, len(objects)), make([]outcome, len(ranked))
	for i, f := range ranked {
		o, candidates, crowded := outcome{score: f.Score}, near(f.Box), 0.0
		for _, c := range crowds {
			crowded = max(crowded, f.Box.Within(c.Box).Area()/f.Box.Area())
		}
		for level := range levels {
			bit, least := uint16(1)<<level, 0.5+float64(float64(level)*0.05)
			if k := slices.IndexFunc(candidates, func(c candidate) bool { return c.overlap >= least && taken[c.object]&bit == 0 }); k >= 0 {
				taken[candidates[k].object] |= bit
				o.hit |= bit
			} else if crowded >= least {
				o.ignored |= bit
			}
		}
		outcomes[i] = o
	}
	return outcomes
}

// neighbours returns a function that lists the objects that a box overlaps by half or more, the best first. Their centres lie in or near the box, so
// only a strip of the image is searched.
func neighbours(objects []target.Box) func(target.Rect) []candidate {
	order, reach := make([]int, len(objects)), 1.0
	for i, b := range objects {
		if order[i] = i; b.Point {
			reach = max(reach, radius(b.Box))
		}
	}
	middle := func(i int) float64 { return (objects[i].Box[0] + objects[i].Box[2]) / 2 }
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(middle(a), middle(b)) })
	return func(box target.Rect) (list []candidate) {
		at, _ := slices.BinarySearchFunc(order, box[0]-reach, func(i int, x float64) int { return cmp.Compare(middle(i), x) })
		for ; at < len(order) && middle(order[at]) <= box[2]+reach; at++ {
			if v := overlap(box, objects[order[at]]); v >= 0.5 {
				list = append(list, candidate{order[at], v})
			}
		}
		slices.SortFunc(list, func(a, b candidate) int { return cmp.Or(cmp.Compare(b.overlap, a.overlap), b.object-a.object) })
		return list
	}
}

// overlap is the IoU. For a point it falls with the distance of the centres instead, from 1 to a half at the radius of its guessed box.
func overlap(box target.Rect, label target.Box) float64 {
	r := label.Box
	if !label.Point {
		return box.IoU(r)
	}
	across, down := box[0]+box[2]-r[0]-r[2], box[1]+box[3]-r[1]-r[3]
	distance := math.Sqrt(float64(across*across)+float64(down*down)) / 2 // math.Hypot differs between processors
	return 1 - float64(distance/radius(r)/2)
}

func radius(r target.Rect) float64 { return max(r.Width(), r.Height()) / 2 }

// averagePrecision is the mean of the interpolated precision at 101 recalls, as in COCOeval.accumulate. Each image counts some number of times, and
// the images so counted have some number of objects.
func averagePrecision(ranked []outcome, level int, times []int, objects int) float64 {
	var best [101]float64 // the highest precision among the ranks whose recall reaches this step and not the next
	found, given, step := 0, 0, 0
	for _, o := range ranked {
		n := times[o.image]
		if n == 0 || o.ignored>>level&1 == 1 {
			continue
		}
		if given += n; o.hit>>level&1 == 0 {
			continue
		}
		found += n
		for step < 100 && float64(found)/float64(objects) >= float64(step+1)*0.01 {
			step++
		}
		best[step] = max(best[step], float64(found)/float64(given))
	}
	var sum, envelope float64
	for _, precision := range slices.Backward(best[:]) {
		envelope = max(envelope, precision)
		sum += envelope
	}
	return sum / float64(len(best))
}
