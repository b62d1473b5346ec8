package detector

import (
	"cmp"
	"context"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/patches"
)

// Example is an annotated image, with the patches that a fit needs of it.
type Example struct {
	embeddings []float32 // [patches, Query]
	logits     []float32 // [patches, classes], by the words alone
	wanted     []float32 // likewise: 1 for the patch that is to find an object, and else 0
	weights    []float32 // likewise; 0: it does not matter
	boxed      []int     // the classes of its objects
}

// How annotations are matched with patches, by the IoU of their boxes.
const (
	fitting  = 0.6 // of the patches that fit an object so well, the one with the best score is to find it
	possible = 0.5 // an object that no patch fits so well is left out
	near     = 0.4 // the other patches that fit so well are not taught as background, since suppression removes them
)

// NewExample matches an image's annotations with its patches, whose values are as in Find. Of the background it keeps about so many patches: those with the best
// scores, and a sample that stands for the rest. The head must not have been fitted.
func (h *Head) NewExample(values []float32, label target.Objects, most int) Example {
	all, classes := h.patches(values), len(h.Classes)
	all = slices.DeleteFunc(all, func(p patch) bool { return p.box.Area() == 0 })
	slices.SortStableFunc(all, func(a, b patch) int { return cmp.Compare(slices.Max(b.logits), slices.Max(a.logits)) })
	wanted, weights := make([]float32, len(all)*classes), slices.Repeat([]float32{1}, len(all)*classes)
	for class, name := range h.Classes {
		for i, p := range all {
			if slices.Contains(label.Unsought, name) || slices.ContainsFunc(label.Boxes, func(b target.Box) bool { return b.Class == name && covers(b, p.box) }) {
				weights[i*classes+class] = 0
			}
		}
	}
	for _, b := range label.Boxes {
		if class := slices.Index(h.Classes, b.Class); class >= 0 && !b.Crowd {
			if i := finder(all, b.Box, class); i >= 0 {
				wanted[i*classes+class], weights[i*classes+class] = 1, 1
			}
		}
	}
	e := Example{boxed: h.boxed(label)}
	hard := most / 2
	stride := max(1, (len(all)-hard)/max(1, hard))
	for i, p := range all {
		wants, weighs := wanted[i*classes:][:classes], weights[i*classes:][:classes]
		if i >= hard && slices.Max(wants) == 0 {
			if i%stride != 0 {
				continue
			}
			for class := range weighs {
				weighs[class] *= float32(stride)
			}
		}
		e.embeddings, e.logits = append(e.embeddings, p.embedding...), append(e.logits, p.logits...)
		e.wanted, e.weights = append(e.wanted, wants...), append(e.weights, weighs...)
	}
	return e
}

// covers reports whether a patch's box shows an annotated object, or lies in a crowd.
func covers(b target.Box, box target.Rect) bool {
	return b.Box.IoU(box) > near || b.Crowd && box.Within(b.Box).Area() > possible*box.Area()
}

// finder returns the patch that is to find an object; -1: none fits.
func finder(all []patch, box target.Rect, class int) (best int) {
	closest := 0.0
	for _, p := range all {
		closest = max(closest, p.box.IoU(box))
	}
	best = -1
	for i, p := range all {
		if p.box.IoU(box) >= max(possible, min(fitting, closest)) && (best < 0 || p.logits[class] > all[best].logits[class]) {
			best = i
		}
	}
	return best
}

// How a head is fitted. The penalty keeps it near the words. With ten times as much it learned little of blood cells from five images, and with a tenth no more.
const (
	penalty     = 0.1 // on the correction, for centred embeddings of length 1, against the sum of all patches' cross-entropies
	biasPenalty = penalty / 100
	steps       = 150
	rate        = 0.4
)

// Fit returns the head with the corrections that minimise the binary cross-entropy of some examples. A class of which they show no object gets none,
// since background alone would teach it to find nothing.
func (h *Head) Fit(ctx context.Context, examples []Example) (*Head, error) {
	var all Example
	for _, e := range examples {
		all.embeddings, all.logits = append(all.embeddings, e.embeddings...), append(all.logits, e.logits...)
		all.wanted, all.weights = append(all.wanted, e.wanted...), append(all.weights, e.weights...)
		all.boxed = append(all.boxed, e.boxed...)
	}
	fitted, classes, width := new(*h), len(h.Classes), h.Query+1
	n := len(all.logits) / classes
	if n == 0 {
		return fitted, nil
	}
	x, mean, scale := centred(all.embeddings, h.Query)
	params, gradient, logits := make([]float32, classes*width), make([]float32, classes*width), make([]float32, n*classes)
	optimiser, ws := patches.NewAdam(len(params)), new(kernel.Workspace)
	for step := range steps {
		if err := context.Cause(ctx); err != nil {
			return nil, err
		}
		copy(logits, all.logits)
		kernel.Gemm(false, true, n, classes, width, x, width, params, width, true, logits, classes, ws)
		for i, z := range logits {
			logits[i] = all.weights[i] * (float32(sigmoid(float64(z))) - all.wanted[i])
		}
		kernel.Gemm(true, false, classes, width, n, logits, classes, x, width, false, gradient, width, ws)
		for i, w := range params {
			if i%width == h.Query {
				gradient[i] += float32(biasPenalty * w)
			} else {
				gradient[i] += float32(penalty * w)
			}
		}
		optimiser.Step(params, gradient, rate*float64(steps-step)/steps)
	}
	for row := range slices.Chunk(params, width) {
		for i := range mean {
			row[i] *= scale
			row[h.Query] -= float32(row[i] * mean[i])
		}
	}
	for class := range classes {
		if !slices.Contains(all.boxed, class) {
			clear(params[class*width:][:width])
		}
	}
	fitted.Corrections, fitted.scarce = params, scarce(all.boxed, classes)
	return fitted, nil
}

// Restore gives a head the corrections that Fit has made of the images with some targets.
func (h *Head) Restore(corrections []float32, targets []string) {
	var boxed []int
	for _, text := range targets {
		label, _ := target.DecodeObjects(text) // the fit has read them
		boxed = append(boxed, h.boxed(label)...)
	}
	h.Corrections, h.scarce = corrections, scarce(boxed, len(h.Classes))
}

// boxed returns the class of each of a label's objects.
func (h *Head) boxed(label target.Objects) (classes []int) {
	for _, b := range label.Boxes {
		if class := slices.Index(h.Classes, b.Class); class >= 0 && !b.Crowd {
			classes = append(classes, class)
		}
	}
	return classes
}

// scarce lists the classes with few objects, and at most half as many as another. A fit to ten raccoons and one cat called half of all cats raccoons.
func scarce(boxed []int, classes int) []int {
	const enough = 8
	counts := make([]int, classes)
	for _, class := range boxed {
		counts[class]++
	}
	most := slices.Max(counts)
	return subset.Where(classes, func(class int) bool { return counts[class] < enough && 2*counts[class] <= most })
}

// centred returns rows with the mean 0 and a mean square length of 1, each followed by a 1, and what was subtracted and multiplied.
func centred(rows []float32, width int) (out, mean []float32, scale float32) {
	mean = vector.Flat(rows, width).Mean()
	squares := 0.0
	for i, v := range rows {
		off := float64(v - mean[i%width])
		squares += float64(off * off)
	}
	scale = float32(1 / math.Sqrt(squares/float64(len(rows)/width)+1e-6))
	for row := range slices.Chunk(rows, width) {
		for i, v := range row {
			out = append(out, (v-mean[i])*scale)
		}
		out = append(out, 1)
	}
	return out, mean, scale
}

// Validate cross-validates Fit. read returns the values and the target of the image that an example was made of. groups may be nil.
func (h *Head) Validate(ctx context.Context, examples []Example, groups []string, read func(example int) (values []float32, target string, err error)) (task.Score, error) {
	const most = 5
	scorer := boxes.Task{}.NewScorer()
	for fitted, held := range subset.Folds(grouping.Turns(groups, len(examples), most)) {
		head, err := h.Fit(ctx, subset.Pick(examples, fitted))
		if err != nil {
			return task.Score{}, err
		}
		for _, i := range held {
			values, label, err := read(i)
			if err == nil { // overlaps do not depend on the image's size
				err = scorer.Add(head.Predict(&task.Map{Values: values, Width: h.Size, Height: h.Size}, task.Options{}), task.Truth{Target: label})
			}
			if err != nil {
				return task.Score{}, err
			}
		}
	}
	return scorer.Score(), nil
}
