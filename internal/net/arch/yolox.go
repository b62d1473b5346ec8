package arch

import (
	"fmt"
	"maps"
	"slices"

	"pupil/internal/net/anchor"
	"pupil/internal/net/graph"
)

// yolox is a size of the detector YOLOX (Ge et al., 2021). Its logits are a map with the layout anchor.Pyramid.
type yolox struct {
	stem      int // channels
	depth     int // bottlenecks of the shortest stage
	separable bool
}

var detectors = map[string]yolox{
	"yolox_nano": {16, 1, true}, "yolox_tiny": {24, 1, false},
	"yolox_s": {32, 1, false}, "yolox_m": {48, 2, false}, "yolox_l": {64, 3, false}, "yolox_x": {80, 4, false},
}

// Detectors lists the architectures that have heads for boxes of their own, sorted. They are not among Names, and can learn nothing else.
func Detectors() []string { return slices.Sorted(maps.Keys(detectors)) }

// IsDetector reports whether an architecture is one of the Detectors.
func IsDetector(architecture string) bool { return detectors[architecture] != yolox{} }

// Head is the last two layers of one level of a detector.
type Head struct{ Classes, Boxes graph.Op }

// Heads returns those of one of the Detectors, the finest level first.
func Heads(g *graph.Graph) (heads []Head) {
	for _, v := range g.Maker(g.Value(graph.Logits)).In {
		level := g.Maker(v)
		if level.Type == graph.SpaceToDepth {
			level = g.Maker(level.In[0])
		}
		heads = append(heads, Head{g.Maker(level.In[0]), g.Maker(level.In[1])})
	}
	return heads
}

func (c Config) detectorFault() error {
	switch classes := anchor.Pyramid.Classes(c.Outputs); {
	case c.Pyramid > 0 || c.Projection > 0:
		return fmt.Errorf("a %s has no pyramid or projection", c.Architecture)
	case c.Decoder == 0 && c.Outputs == 0: // the backbone alone
	case c.Decoder != anchor.PyramidStride:
		return fmt.Errorf("decoder is %d; a %s has %d", c.Decoder, c.Architecture, anchor.PyramidStride)
	case classes < 1 || anchor.Pyramid.Channels(classes) != c.Outputs:
		return fmt.Errorf("outputs is %d; a %s has %d x (classes + 5)", c.Outputs, c.Architecture, len(anchor.Pyramid.Points))
	}
	return nil
}

type yoloxBuilder struct {
	*graph.Builder
	yolox
}

func (y yolox) graphAt(c Config, height, width int) *graph.Graph {
	y.stem = max(1, int(float64(y.stem)*c.Width))
	b := yoloxBuilder{graph.NewBuilder(height, c.Channels), y}
	b.Name, b.Values[0].W, b.Winograd, b.SteadyStages = c.Architecture, width, true, true
	if maps := b.backbone(); c.Decoder > 0 {
		b.heads(b.neck(maps), maps[2], anchor.Pyramid.Classes(c.Outputs))
	} else {
		b.Pool(maps[2])
	}
	return b.Graph
}

// backbone is CSPDarknet. It returns the maps of the strides 8, 16 and 32. Its first convolution equals the original's slices and 3 x 3 filters.
func (b yoloxBuilder) backbone() (maps []int) {
	x := b.conv(0, "stem", b.stem, 6, 2)
	for stage, repeats := range []int{1, 3, 3, 1} {
		name, channels, last := fmt.Sprint("dark", stage+2), b.stem<<(stage+1), stage == 3
		if x = b.spatial(x, name+".down", channels, 2); last {
			x = b.spatialPyramid(x, name+".spp")
		}
		x = b.crossStage(x, name+".csp", channels, repeats*b.depth, !last)
		maps = append(maps, x)
	}
	return maps[1:]
}

// neck passes the maps' features from the coarsest to the finest, and back.
func (b yoloxBuilder) neck(maps []int) []int {
	join := func(name string, level, x, y int) int {
		return b.crossStage(b.Concat(x, y), name, b.Values[maps[level]].C, b.depth, false)
	}
	coarse := b.conv(maps[2], "neck.lateral32", 8*b.stem, 1, 1)
	middle := b.conv(join("neck.up16", 1, b.Repeat(coarse), maps[1]), "neck.lateral16", 4*b.stem, 1, 1)
	fine := join("neck.out8", 0, b.Repeat(middle), maps[0])
	middle = join("neck.out16", 1, b.spatial(fine, "neck.down16", 4*b.stem, 2), middle)
	return []int{fine, middle, join("neck.out32", 2, b.spatial(middle, "neck.down32", 8*b.stem, 2), coarse)}
}

// heads gives each level a branch for classes and one for boxes. The layers for the classes come last, after the pooled features, as a classifier does.
func (b yoloxBuilder) heads(levels []int, featureMap, classes int) {
	const unsure = -2 - anchor.Prior // the bias of a new class
	branch := func(x int, name string) int {
		return b.spatial(b.spatial(x, name+".0", 4*b.stem, 1), name+".1", 4*b.stem, 1)
	}
	var features, boxes, cells []int
	for i, x := range levels {
		name := fmt.Sprint("heads.", i)
		x = b.conv(x, name+".stem", 4*b.stem, 1, 1)
		features = append(features, branch(x, name+".classes"))
		boxes = append(boxes, b.Linear(branch(x, name+".boxes"), name+".boxes.2", anchor.Pyramid.Width(0), "", small, graph.Init{}, 1, 1))
	}
	b.Pool(featureMap)
	b.Block = "decoder"
	for i, split := range anchor.Splits {
		logits := b.Linear(features[i], fmt.Sprint("decoder.classes.", i), classes, "", small, graph.Init{Value: unsure}, 1, 1)
		cells = append(cells, b.SpaceToDepth(b.Concat(logits, boxes[i]), split))
	}
	b.Outputs[graph.Logits] = b.Concat(cells...)
}

// crossStage passes half of the channels through some bottlenecks (Wang et al., 2020).
func (b yoloxBuilder) crossStage(x int, name string, outputs, bottlenecks int, residual bool) int {
	half := outputs / 2
	y, beside := b.conv(x, name+".conv1", half, 1, 1), b.conv(x, name+".conv2", half, 1, 1)
	for i := range bottlenecks {
		block, in := fmt.Sprint(name, ".m.", i), y
		if y = b.spatial(b.conv(in, block+".conv1", half, 1, 1), block+".conv2", half, 1); residual {
			y = b.Add(y, in, "")
		}
	}
	return b.conv(b.Concat(y, beside), name+".conv3", outputs, 1, 1)
}

// spatialPyramid takes the maxima of windows of 5, 9 and 13 pixels, each from the one before.
func (b yoloxBuilder) spatialPyramid(x int, name string) int {
	channels := b.Values[x].C
	pooled := []int{b.conv(x, name+".conv1", channels/2, 1, 1)}
	for i := range 3 {
		pooled = append(pooled, b.MaxPool(pooled[i], fmt.Sprint(name, ".m.", i), 5, 1))
	}
	return b.conv(b.Concat(pooled...), name+".conv2", channels, 1, 1)
}

// spatial adds a convolution of 3 x 3, which may be separable.
func (b yoloxBuilder) spatial(x int, name string, outputs, stride int) int {
	if !b.separable {
		return b.conv(x, name, outputs, 3, stride)
	}
	x = b.activated(x, graph.Filter{Name: name + ".dconv", Outputs: b.Values[x].C, Size: 3, Stride: stride, Depthwise: true})
	return b.conv(x, name+".pconv", outputs, 1, 1)
}

func (b yoloxBuilder) conv(x int, name string, outputs, size, stride int) int {
	return b.activated(x, graph.Filter{Name: name, Outputs: outputs, Size: size, Stride: stride})
}

func (b yoloxBuilder) activated(x int, f graph.Filter) int {
	b.Block, f.Name, f.Norm = f.Name, f.Name+".conv", f.Name+".bn"
	x = b.Conv(x, f)
	return b.Op(graph.Op{Type: graph.Activate, In: []int{x}, Act: graph.SiLU}, b.Values[x])
}
