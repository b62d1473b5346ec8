package onnx

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// This file ends a detector as YOLOv8 ends. Old versions of OpenCV neither slice nor broadcast reliably, so convolutions of 1 x 1 do both.

// Programs for YOLO drop the boxes below a fixed score, which is 0.25 in Ultralytics, 0.4 in Frigate and 0.5 in OpenCV's sample. So a class's scores are
// stretched, in their order, to leap over all of these at its own threshold.
const yoloDropped, yoloKept = 0.24, 0.51

// levels returns the maps of a detector's logits, with one anchor in each cell.
func levels(g *graph.Graph, d *encode.Detector) []int {
	logits := g.Value(graph.Logits)
	if len(d.Layout(g.Values[logits]).Points) == 1 {
		return []int{logits}
	}
	maps := slices.Clone(g.Maker(logits).In)
	for i, v := range maps {
		if o := g.Maker(v); o.Type == graph.SpaceToDepth {
			maps[i] = o.In[0]
		}
	}
	return maps
}

// yoloInput takes one image with red, green and blue from 0 to 1, also for a network that takes grey ones. It reduces a Frame, which must be a
// multiple of the network's input, by the means of its squares.
func (w *writer) yoloInput() string {
	s, by, n, pixels := w.net.Values[0], w.net.Input, w.reduction(), encode.Images
	if w.input(pixels, elementFloat, 1, 3, n*s.H, n*s.W); n > 1 {
		pixels = w.node("AveragePool", []string{pixels}, "reduced", integers("kernel_shape", n, n), integers("strides", n, n))
	}
	weights, bias := []float32{1, 0, 0, 0, 1, 0, 0, 0, 1}, make([]float32, s.C)
	if s.C == 1 {
		weights = []float32{0.299, 0.587, 0.114}
	} else if slices.Equal(by.Mean, []float64{0, 0, 0}) && slices.Equal(by.Std, []float64{1, 1, 1}) {
		return pixels
	}
	for i := range weights {
		weights[i], bias[i/3] = weights[i]/float32(by.Std[i/3]), float32(-by.Mean[i/3]/by.Std[i/3])
	}
	w.tensor("pixels.weight", []int{s.C, 3, 1, 1}, weights)
	return w.node("Conv", []string{pixels, "pixels.weight", w.vector("pixels.bias", bias)}, "normalised", integers("kernel_shape", 1, 1))
}

// reduction is the number of the file's pixels along one of the network's.
func (w *writer) reduction() int { return max(1, w.Frame.X/w.net.Values[0].W) }

// yoloOutput gives [1, 4 + classes, anchors]: each box's centre and size in the input's pixels, with x first, and then its scores.
func (w *writer) yoloOutput() error {
	t, width, anchors := &table{writer: w}, 4+w.Map.Detector.Classes, 0
	var parts []string
	for _, v := range levels(w.net, w.Map.Detector) {
		l := level{t, w.Map.Detector, w.names[v], w.net.Values[v]}
		joined := t.add("Concat", []string{l.centres(), l.sizes(), l.leap(l.scores())}, integer("axis", 1))
		parts, anchors = append(parts, t.add("Reshape", []string{joined, t.indices(1, width, l.H*l.W)})), anchors+l.H*l.W
	}
	w.output(w.node("Concat", parts, encode.YOLO, integer("axis", 2)), 1, width, anchors)
	return nil
}

// level decodes one map, as encode.Decode does a table.
type level struct {
	*table
	*encode.Detector
	logits string
	graph.Shape
}

func (l level) stride() float32 { return float32(l.reduction() * l.net.Values[0].H / l.H) }

func (l level) centres() string {
	cells, name := l.H*l.W, l.name()
	grid := make([]float32, 2*cells)
	for i := range cells {
		grid[i], grid[cells+i] = l.stride()*float32(i%l.W), l.stride()*float32(i/l.W)
	}
	l.raw(name, elementFloat, []int{1, 2, l.H, l.W}, encode.Float32(grid))
	return l.add("Add", []string{l.channels(l.Unit*l.stride(), l.stride()/2, l.Classes+1, l.Classes), name})
}

func (l level) sizes() string {
	unit := float32(math.Log(float64(l.Unit * l.stride())))
	return l.add("Exp", []string{l.clip(l.channels(1, unit, l.Classes+3, l.Classes+2), unit-l.Limit, unit+l.Limit)})
}

func (l level) scores() string {
	scores, objectness := l.add("Sigmoid", []string{l.channels(1, l.Prior, subset.All(l.Classes)...)}), l.Classes+4
	if l.C == objectness {
		return scores
	}
	return l.add("Mul", []string{scores, l.add("Sigmoid", []string{l.channels(1, 0, slices.Repeat([]int{objectness}, l.Classes)...)})})
}

// leap adds three ramps for each class: up to its threshold, at it, and beyond it.
func (l level) leap(scores string) string {
	const steep = 1e4 // which float16 still holds, for runtimes that choose it
	var slopes, shifts []float32
	for class := range l.Classes {
		at := l.Threshold
		if l.Thresholds != nil {
			at = l.Thresholds[class]
		}
		at = min(max(at, 1/steep), 1-1/steep)
		slopes, shifts = append(slopes, 1/at, steep, 1/(1-at)), append(shifts, 0, -steep*at, -at/(1-at))
	}
	heights := slices.Repeat([]float32{yoloDropped, yoloKept - yoloDropped, 1 - yoloKept}, l.Classes)
	return l.pointwise(l.clip(l.pointwise(scores, l.Classes, slopes, shifts), 0, 1), l.Classes, heights, make([]float32, l.Classes))
}

// channels returns some of the logits, times a factor plus a shift.
func (l level) channels(factor, shift float32, which ...int) string {
	weights := make([]float32, len(which)*l.C)
	for k, channel := range which {
		weights[k*l.C+channel] = factor
	}
	return l.pointwise(l.logits, 1, weights, slices.Repeat([]float32{shift}, len(which)))
}

func (l level) pointwise(x string, groups int, weights, bias []float32) string {
	name := l.name()
	l.raw(name, elementFloat, []int{len(bias), len(weights) / len(bias), 1, 1}, encode.Float32(weights))
	return l.add("Conv", []string{x, name, l.Constant(len(bias), bias...)}, integers("kernel_shape", 1, 1), integer("group", groups))
}

func (l level) clip(x string, low, high float32) string {
	return l.add("Clip", []string{x}, real("min", low), real("max", high))
}
