package onnxgraph

import (
	"cmp"
	"fmt"

	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
)

// Limits, so that a small file cannot ask for much memory or time. Those by pixel are several times what VGG-19 and ArcFace's ResNet-100 need.
const (
	maxElements   = 1 << 27 // of a tensor
	maxOperations = 10_000  // a grouped convolution counts once for each of its parts
	maxOutputs    = 64      // among which the features are looked for
	maxWindow     = 64      // side of a filter, and a stride

	bytesByPixel, leastBytes, mostBytes = 2 << 10, 32 << 20, 2 << 30 // of the values that one image needs at the same time
	workByPixel, leastWork, mostWork    = 4e6, 3e10, 2e12            // multiply-adds of one image

	elementWork = 32 // the multiply-adds that take as long as reading or writing an element
	nodeCost    = 64 // the elements that take as long as translating a node
)

// allowance is how many elements of constants a translation may read and make.
func allowance(f *onnxfile.File) int64 { return 1<<23 + 4*f.Bytes }

// spend counts elements against the allowance, before they are allocated.
func (n node) spend(elements int) {
	n.allowance -= int64(elements)
	n.require(n.allowance >= 0, "the file's constants unfold to far more numbers than the file has")
}

// checkDims refuses a shape that is too large, and returns it.
func (n node) checkDims(dims []int) []int {
	n.require(len(dims) <= onnxfile.MaxRank, "a tensor has %d dimensions, and the limit is %d", len(dims), onnxfile.MaxRank)
	elements := 1.0
	for _, d := range dims {
		elements *= float64(max(d, 1))
		n.require(d >= 0 && elements <= maxElements, "a tensor has the shape %v, and the limit is %d elements", dims, maxElements)
	}
	return dims
}

func (n node) checkShape(s graph.Shape) {
	n.require(min(s.H, s.W, s.C) > 0, "a map of %d x %d x %d is empty, so the image is too small", s.H, s.W, s.C)
	n.checkDims([]int{s.H, s.W, s.C})
}

// checkCost refuses a graph that takes far more memory or time than any network does for images of its size.
func checkCost(g *graph.Graph) error {
	image, uses := g.Values[0], g.Uses(nil)
	pixels := float64(image.H * image.W)
	var live, bytes, work float64
	operations := len(g.Ops)
	for _, o := range g.Ops {
		in, out := g.Values[o.In[0]], g.Values[o.Out]
		live += 4 * float64(out.Len())
		bytes = max(bytes, live)
		products, reads := float64(g.Outline(o).MultiplyAdds), float64(out.Len())
		switch o.Type {
		case graph.Grouped:
			groups := in.C / o.Weight.Shape[1]
			bundle := graph.Bundle(out.C / groups)
			products, operations = products*float64(bundle), operations+2*(groups/bundle+1)
			bytes = max(bytes, live+4*float64(in.Len()+out.Len()))
		case graph.MaxPool, graph.AveragePool:
			reads *= float64(o.Size) * float64(cmp.Or(o.Columns, o.Size))
		case graph.Conv: // the kernels compute 16 channels at least
			products *= float64(graph.Bundle(out.C))
		case graph.Depthwise:
			products *= float64(4 * graph.Bundle(out.C))
		}
		work += products + elementWork*(reads+float64(in.Len()))
		for _, v := range o.In {
			if uses[v]--; uses[v] == 0 && v > 0 {
				live -= 4 * float64(g.Values[v].Len())
			}
		}
	}
	where := fmt.Sprintf("for one image of %d x %d pixels", image.W, image.H)
	switch bytesLimit, workLimit := min(max(bytesByPixel*pixels, leastBytes), mostBytes), min(max(workByPixel*pixels, leastWork), mostWork); {
	case operations > maxOperations:
		return fmt.Errorf("the network has more than %d operations, which is the limit", maxOperations)
	case bytes > bytesLimit:
		return fmt.Errorf("the network needs %.0f MB %s, and the limit is %.0f", bytes/1e6, where, bytesLimit/1e6)
	case work > workLimit:
		return fmt.Errorf("the network needs %.0f billion multiply-adds %s, and the limit is %.0f", work/1e9, where, workLimit/1e9)
	}
	return nil
}
