package tflite

import "slices"

// The bytes that TensorFlow Lite Micro keeps at the end of its arena, with the reference kernels and pointers of 64 bits. Those of 32 bits take less.
const (
	fixedBytes   = 1536 // the allocator and the planner, and the records of the input and the outputs
	tensorBytes  = 24
	nodeBytes    = 64
	channelBytes = 8  // of a convolution: its multiplier and shift
	scratchBytes = 24 // of a scratch buffer: its handle, and its number in the kernel's state

	planningBytes = 72 // of a tensor, while memory is planned; the activations use that place later
	alignment     = 16
)

// microKernels has each operator's name in the resolver, and the bytes of its options and its kernel's state.
var microKernels = map[operator]struct {
	name  string
	bytes int
}{
	opAdd: {"Add", 80}, opAveragePool2D: {"AveragePool2D", 80}, opConcatenation: {"Concatenation", 64}, opConv2D: {"Conv2D", 112},
	opDepthwiseConv2D: {"DepthwiseConv2D", 112}, opHardSwish: {"HardSwish", 32}, opLogistic: {"Logistic", 16}, opMaxPool2D: {"MaxPool2D", 80},
	opMean: {"Mean", 96}, opMul: {"Mul", 56}, opPad: {"Pad", 64}, opPReLU: {"Prelu", 32}, opReshape: {"Reshape", 40},
	opResizeBilinear: {"ResizeBilinear", 8}, opSlice: {"Slice", 0}, opSoftmax: {"Softmax", 104}, opTranspose: {"Transpose", 0},
}

// memory notes what the tensors and operators of a file need, if its activations and filters are int8.
type memory struct {
	tensors []block
	nodes   []node
	absent  int // bytes of the filters whose values were left out
}

// block is memory that is in use from one operator to another, counted from 1. That of a constant has no bytes.
type block struct{ bytes, channels, first, last, offset int }

type node struct {
	kind    operator
	out     int
	scratch int // bytes that ESP-NN asks for on an ESP32-S3
}

func aligned(bytes int) int { return (bytes + alignment - 1) / alignment * alignment }

func (m *memory) addTensor(shape []int, data []byte) {
	b, elements := block{}, 1
	for _, b.channels = range shape {
		elements *= b.channels
	}
	if data == nil {
		b.bytes = aligned(elements)
	} else if len(data) == 0 {
		m.absent += aligned(elements)
	}
	m.tensors = append(m.tensors, b)
}

func (m *memory) addNode(kind operator, in []int, out int) {
	m.nodes = append(m.nodes, node{kind: kind, out: out})
	m.tensors[out].first, m.tensors[out].last = len(m.nodes), len(m.nodes)
	for _, t := range in {
		m.tensors[t].last = len(m.nodes)
	}
}

// arena is the size of an arena that is large enough for a file with some outputs, with the reference kernels or with the ESP32-S3's.
func (m *memory) arena(outputs []int, esp32s3 bool) int {
	blocks, kept, widest := slices.Clone(m.tensors), fixedBytes+tensorBytes*len(m.tensors), 0
	for _, t := range outputs {
		blocks[t].last = len(m.nodes)
	}
	for i, n := range m.nodes {
		kept += nodeBytes + microKernels[n.kind].bytes
		if esp32s3 && n.scratch > 0 {
			kept, blocks = kept+scratchBytes, append(blocks, block{bytes: aligned(n.scratch), first: i + 1, last: i + 1})
		}
		switch channels := blocks[n.out].channels; n.kind {
		case opConv2D, opDepthwiseConv2D:
			kept, widest = kept+2*aligned(channelBytes/2*channels), max(widest, channels)
		case opMean:
			for _, scratch := range []int{4 * channels, 4 * 4, 4 * 2} { // the sums, an index, and the axes
				blocks = append(blocks, block{bytes: aligned(scratch), first: i + 1, last: i + 1})
			}
		}
	}
	preparing := fixedBytes + 3*4*widest // a convolution reads the zero points of its filters twice, and those of its bias once
	return aligned(kept + max(planningBytes*len(blocks), preparing, place(blocks)))
}

// place arranges blocks as the GreedyMemoryPlanner does, and returns where the highest ends. Each in turn gets the lowest place that is free, the
// largest first, and of equal ones the last.
func place(blocks []block) (end int) {
	slices.Reverse(blocks)
	slices.SortStableFunc(blocks, func(a, b block) int { return b.bytes - a.bytes })
	var placed []block // by offset
	for _, b := range blocks {
		if b.bytes == 0 {
			break
		}
		for _, other := range placed {
			if other.first <= b.last && b.first <= other.last && other.offset < b.offset+b.bytes {
				b.offset = max(b.offset, other.offset+other.bytes)
			}
		}
		at, _ := slices.BinarySearchFunc(placed, b, func(a, b block) int { return a.offset - b.offset })
		placed, end = slices.Insert(placed, at, b), max(end, b.offset+b.bytes)
	}
	return end
}
