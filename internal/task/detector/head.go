package detector

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
)

// Head scores patches for some classes. A class's logit is that of its best text, plus a linear correction that annotations give it.
type Head struct {
	Network
	Classes     []string
	Texts       []float32 // [texts, Query], each of length 1
	Counts      []int     // of each class's texts
	Corrections []float32 // [classes, Query + 1], with the bias last; nil: none
}

// Threshold is the score from which a box counts if nothing is known of the images, as in transformers.
const Threshold = 0.1

// faintest is the lowest score of the boxes that a Head reports.
const faintest = 0.005

// patch is one place of one view.
type patch struct {
	embedding []float32
	box       target.Rect // in the image; without an area if the edge of a tile cuts the object
	logits    []float32   // by class
}

// patches scores those of all views of an image.
func (h *Head) patches(values []float32) []patch {
	n, row, texts, classes := len(values)/h.row(), h.row(), len(h.Texts)/h.Query, len(h.Classes)
	ws, products, logits := new(kernel.Workspace), make([]float32, n*texts), make([]float32, n*classes)
	kernel.Gemm(false, true, n, texts, h.Query, values, row, h.Texts, h.Query, false, products, texts, ws)
	if h.Corrections != nil {
		kernel.Gemm(false, true, n, classes, h.Query, values, row, h.Corrections, h.Query+1, false, logits, classes, ws)
	}
	all, views := make([]patch, n), Views(int(math.Sqrt(float64(len(values)/h.Width()-1))))
	for i := range all {
		kept := values[i*row:][:row]
		all[i] = patch{kept[:h.Query], inImage(kept[h.Query+1:], views[i/(h.Grid*h.Grid)]), logits[i*classes:][:classes]}
		for class, count := range h.Counts {
			all[i].logits[class] += slices.Max(products[:count]) + kept[h.Query]
			if products = products[count:]; h.Corrections != nil {
				all[i].logits[class] += h.Corrections[class*(h.Query+1)+h.Query]
			}
		}
	}
	return all
}

// inImage places a kept box. One that reaches an inner edge of its tile is left to the views that show all of it.
func inImage(kept []float32, view target.Rect) (box target.Rect) {
	const margin = 0.49 // from the view's centre
	for i, edge := range kept[:4] {
		if inner := view[i] > 1e-9 && view[i] < 1-1e-9; inner && (i < 2 && edge < -margin || i >= 2 && edge > margin) {
			return target.Rect{}
		}
		box[i] = min(view[i%2]+float64((float64(edge)+0.5)*(view[i%2+2]-view[i%2])), 1)
	}
	return box
}

// Find returns the objects in an image, the highest score first, given what Patches has kept of each of its Views. Each patch has only its best class, and of
// boxes that overlap only the best one stays, whatever their classes.
func (h *Head) Find(values []float32) []boxes.Found {
	var all []boxes.Found
	least := float32(logit(faintest))
	for _, p := range h.patches(values) {
		if class := vector.Argmax(p.logits); p.logits[class] >= least && p.box.Area() > 0 {
			all = append(all, boxes.Found{Class: class, Score: sigmoid(float64(p.logits[class])), Box: p.box})
		}
	}
	slices.SortStableFunc(all, func(a, b boxes.Found) int { return cmp.Compare(b.Score, a.Score) })
	return boxes.Suppress(all)
}

// TilesFor returns how many tiles along a side an image needs, to judge by the best box in its whole view. pixels is its longer side.
func (h *Head) TilesFor(whole []float32, pixels int) int {
	const hint = 0.01 // the score from which a box is worth a closer look
	found := h.Find(whole)
	if len(found) == 0 || found[0].Score < hint {
		return 1
	}
	return h.Tiles(math.Sqrt(found[0].Box.Area()), pixels)
}

// Predict is the Predict of the task boxes, for a map whose Values are as in Find. It leaves out a box in or around one with twice its score, which is nearly
// always a part or a group.
func (h *Head) Predict(m *task.Map, o task.Options) task.Prediction {
	var kept []boxes.Found
	for _, f := range h.Find(m.Values) {
		if !slices.ContainsFunc(kept, func(g boxes.Found) bool { return g.Score > 2*f.Score && nest(f, g) }) {
			kept = append(kept, f)
		}
	}
	return boxes.NewPrediction(kept, h.Classes, m.Width, m.Height, cmp.Or(o.Threshold, Threshold))
}
