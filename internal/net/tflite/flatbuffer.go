package tflite

import (
	"math"
	"slices"

	flatbuffers "github.com/google/flatbuffers/go"
)

// The numbers of types, operators and options are those of TensorFlow's schema.fbs, version 3a; fields are in its order.
const (
	schemaVersion = 3
	schemaName    = "TFL3"
)

// element is a TensorType.
type element int8

const (
	typeFloat32 element = 0
	typeFloat16 element = 1
	typeInt32   element = 2
	typeUint8   element = 3
	typeInt8    element = 9
)

// operator is a BuiltinOperator.
type operator int32

const (
	opAdd             operator = 0
	opAveragePool2D   operator = 1
	opConcatenation   operator = 2
	opConv2D          operator = 3
	opDepthwiseConv2D operator = 4
	opDequantize      operator = 6
	opFullyConnected  operator = 9
	opL2Normalization operator = 11
	opLogistic        operator = 14
	opMaxPool2D       operator = 17
	opMul             operator = 18
	opReshape         operator = 22
	opResizeBilinear  operator = 23
	opSoftmax         operator = 25
	opSpaceToDepth    operator = 26
	opCustom          operator = 32
	opPad             operator = 34
	opTranspose       operator = 39
	opMean            operator = 40
	opSub             operator = 41
	opExp             operator = 47
	opCast            operator = 53
	opPReLU           operator = 54
	opMaximum         operator = 55
	opMinimum         operator = 57
	opSlice           operator = 65
	opPow             operator = 78
	opResizeNearest   operator = 97
	opQuantize        operator = 114
	opHardSwish       operator = 117
)

// oldOperators end before the numbers that do not fit into an OperatorCode's first field.
const oldOperators = 127

// options are those of an operator: their number in the union BuiltinOptions, and their fields. Without any the number is 0.
type options struct {
	kind   byte
	fields []any
}

// rounding says what the integers of a tensor mean: scale (value - zero), with one scale, or one for each channel.
type rounding struct {
	scales  []float32
	zero    int64
	channel int32 // the dimension that has a scale each
}

// flatFile is a TFLite file that grows.
type flatFile struct {
	*flatbuffers.Builder
	buffers, tensors, operators, codes []flatbuffers.UOffsetT

	known  map[[2]int32]uint32          // operators with their version
	zeros  map[int]flatbuffers.UOffsetT // vectors of zero points by their length, which tensors share; nil: each has its own
	memory memory
}

func newFlatFile() *flatFile {
	f := &flatFile{Builder: flatbuffers.NewBuilder(1 << 20), known: map[[2]int32]uint32{}}
	f.buffers = append(f.buffers, f.table()) // the empty one, of tensors without values
	return f
}

// table writes a table of fields in the schema's order; nil leaves one out.
func (f *flatFile) table(fields ...any) flatbuffers.UOffsetT {
	f.StartObject(len(fields))
	for i, v := range fields {
		switch v := v.(type) {
		case flatbuffers.UOffsetT:
			f.PrependUOffsetTSlot(i, v, 0)
		case int8:
			f.PrependInt8Slot(i, v, 0)
		case byte:
			f.PrependByteSlot(i, v, 0)
		case int32:
			f.PrependInt32Slot(i, v, 0)
		case uint32:
			f.PrependUint32Slot(i, v, 0)
		case float32:
			f.PrependFloat32Slot(i, v, 0)
		case bool:
			f.PrependBoolSlot(i, v, false)
		}
	}
	return f.EndObject()
}

// integers writes a vector of int32.
func (f *flatFile) integers(values ...int) flatbuffers.UOffsetT {
	f.StartVector(4, len(values), 4)
	for _, value := range slices.Backward(values) {
		f.PrependInt32(int32(value))
	}
	return f.EndVector(len(values))
}

// reals writes a vector of float32.
func (f *flatFile) reals(values ...float32) flatbuffers.UOffsetT {
	f.StartVector(4, len(values), 4)
	for _, value := range slices.Backward(values) {
		f.PrependFloat32(value)
	}
	return f.EndVector(len(values))
}

// buffer writes a Buffer, whose data are aligned to 16 bytes, and returns its number.
func (f *flatFile) buffer(data []byte) int {
	f.Prep(16, len(data))
	f.buffers = append(f.buffers, f.table(f.CreateByteVector(data)))
	return len(f.buffers) - 1
}

// tensor writes a Tensor and returns its number. Without data it is computed.
func (f *flatFile) tensor(name string, shape []int, kind element, data []byte, r *rounding) int {
	f.memory.addTensor(shape, data)
	buffer := 0
	if data != nil {
		buffer = f.buffer(data)
	}
	var quantization any
	if r != nil {
		zeros := f.zeroPoints(r)
		quantization = f.table(nil, nil, f.reals(r.scales...), zeros, nil, nil, r.channel)
	}
	f.tensors = append(f.tensors, f.table(f.integers(shape...), int8(kind), uint32(buffer), f.CreateString(name), quantization))
	return len(f.tensors) - 1
}

// zeroPoints writes a zero point for each scale. Where there are several, they are 0.
func (f *flatFile) zeroPoints(r *rounding) flatbuffers.UOffsetT {
	n := len(r.scales)
	if shared, ok := f.zeros[n]; ok {
		return shared
	}
	f.StartVector(8, n, 8)
	for range n {
		f.PrependInt64(r.zero)
	}
	vector := f.EndVector(n)
	if f.zeros != nil && n > 1 {
		f.zeros[n] = vector
	}
	return vector
}

// operator writes an Operator.
func (f *flatFile) operator(kind operator, version int32, in []int, out int, o options) {
	f.memory.addNode(kind, in, out)
	code, ok := f.known[[2]int32{int32(kind), version}]
	if !ok {
		code = uint32(len(f.codes))
		f.known[[2]int32{int32(kind), version}] = code
		f.codes = append(f.codes, f.table(int8(min(kind, oldOperators)), nil, version, int32(kind)))
	}
	var fields any
	if o.kind != 0 {
		fields = f.table(o.fields...)
	}
	f.operators = append(f.operators, f.table(code, f.integers(in...), f.integers(out), o.kind, fields))
}

// custom writes an Operator that runtimes know by its name.
func (f *flatFile) custom(name string, in, out []int, options []byte) {
	code := uint32(len(f.codes))
	f.codes = append(f.codes, f.table(int8(opCustom), f.CreateString(name), int32(1), int32(opCustom)))
	f.Prep(4, len(options))
	bytes := f.CreateByteVector(options)
	f.operators = append(f.operators, f.table(code, f.integers(in...), f.integers(out...), nil, nil, bytes))
}

// model ends the file with a Model of one SubGraph, with our own metadata and any standard ones.
func (f *flatFile) model(in int, out []int, description string, own, standard []byte) []byte {
	about := []flatbuffers.UOffsetT{f.table(f.CreateString("pupil"), uint32(f.buffer(own)))}
	if standard != nil {
		about = append(about, f.table(f.CreateString(metadataKey), uint32(f.buffer(standard))))
	}
	graph := f.table(f.CreateVectorOfTables(f.tensors), f.integers(in), f.integers(out...), f.CreateVectorOfTables(f.operators), f.CreateString("student"))
	root := f.table(uint32(schemaVersion), f.CreateVectorOfTables(f.codes), f.CreateVectorOfTables([]flatbuffers.UOffsetT{graph}),
		f.CreateString(description), f.CreateVectorOfTables(f.buffers), nil, f.CreateVectorOfTables(about))
	f.FinishWithFileIdentifier(root, []byte(schemaName))
	return f.FinishedBytes()
}

// maxFlat bounds what a file may hold: its offsets are signed, of 32 bits.
const maxFlat = math.MaxInt32
