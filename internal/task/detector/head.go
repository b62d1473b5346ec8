package detector

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
)

// Head scores patches for some classes. A class's logit is that of its best text, plus a linear correction that annotations give it.
type Head struct {
	Network
	Classes     []string
	Texts       []float32 // [texts, Query], each of length 1
	Counts      []int     // of each class's texts
	Corrections []float32 // [classes, Query + 1], with the bias last; nil, or a row of zeros: none

	scarce []int // classes whose annotations are too few to hold their own against another's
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
func (h *Head) Find(values []float32) []boxes.Found { return boxesOf(h.candidates(values)) }

// candidate is a box with what its patch says of it.
type candidate struct {
	boxes.Found
	embedding, logits []float32
}

func boxesOf(candidates []candidate) []boxes.Found {
	found := make([]boxes.Found, len(candidates))
	for i, c := range candidates {
		found[i] = c.Found
	}
	return found
}

// candidates does the work of Find. A correction has been shown little or nothing of the classes that are scarce or not annotated, and would take their
// objects. So these classes keep the clear boxes that the words alone give them, which suppress all others.
func (h *Head) candidates(values []float32) []candidate {
	all := subset.All(len(h.Classes))
	fitted := subset.Where(len(all), h.corrects)
	if len(fitted) == 0 || len(fitted) == len(all) && len(h.scarce) == 0 {
		return suppress(byScore(h.best(values, all)))
	}
	var kept []candidate
	others := h.best(values, fitted)
	for _, c := range h.unfitted().candidates(values) {
		switch corrected := slices.Contains(fitted, c.Class); {
		case c.Score >= Threshold && (!corrected || slices.Contains(h.scarce, c.Class)):
			kept = append(kept, c)
		case !corrected:
			others = append(others, c)
		}
	}
	return byScore(suppress(append(kept, byScore(others)...)))
}

// corrects reports whether annotations have changed a class's logits.
func (h *Head) corrects(class int) bool {
	return h.Corrections != nil && slices.ContainsFunc(h.Corrections[class*(h.Query+1):][:h.Query+1], func(v float32) bool { return v != 0 })
}

// unfitted returns the head that goes by the words alone.
func (h *Head) unfitted() *Head {
	words := *h
	words.Corrections = nil
	return &words
}

// best gives each patch the best of some classes, unless all are too faint.
func (h *Head) best(values []float32, classes []int) (all []candidate) {
	least := float32(logit(faintest))
	for _, p := range h.patches(values) {
		class := slices.MaxFunc(classes, func(a, b int) int { return cmp.Compare(p.logits[a], p.logits[b]) })
		if p.logits[class] >= least && p.box.Area() > 0 {
			all = append(all, candidate{boxes.Found{Class: class, Score: sigmoid(float64(p.logits[class])), Box: p.box}, p.embedding, p.logits})
		}
	}
	return all
}

func byScore(all []candidate) []candidate {
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.Score, a.Score) })
	return all
}

// suppress keeps the first of the candidates that overlap.
func suppress(all []candidate) (kept []candidate) {
	left := boxes.Suppress(boxesOf(all))
	for _, c := range all {
		if len(kept) < len(left) && c.Found == left[len(kept)] {
			kept = append(kept, c)
		}
	}
	return kept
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
