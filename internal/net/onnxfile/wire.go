package onnxfile

import (
	"fmt"
	"iter"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
)

// field is one of a protobuf message: a number, or bytes.
type field struct {
	number protowire.Number
	kind   protowire.Type
	bits   uint64
	bytes  []byte
}

const truncated = "it is truncated or damaged; download or export it again"

// uncounted yields the fields of a message.
func (d *decoder) uncounted(data []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for len(data) > 0 && d.err == nil {
			var v field
			var n int
			if v.number, v.kind, n = protowire.ConsumeTag(data); n >= 0 {
				data = data[n:]
				n = v.consume(data)
			}
			if n < 0 {
				d.damaged(truncated)
				return
			}
			if data = data[n:]; !yield(v) {
				return
			}
		}
	}
}

// consume reads the field's value, and returns its length; below 0: there is none.
func (v *field) consume(data []byte) (n int) {
	switch v.kind {
	case protowire.VarintType:
		v.bits, n = protowire.ConsumeVarint(data)
	case protowire.Fixed32Type:
		bits, length := protowire.ConsumeFixed32(data)
		v.bits, n = uint64(bits), length
	case protowire.Fixed64Type:
		v.bits, n = protowire.ConsumeFixed64(data)
	case protowire.BytesType:
		v.bytes, n = protowire.ConsumeBytes(data)
	default:
		return -1
	}
	return n
}

// fields is uncounted within the limit of a file, since a field of two bytes can take a hundred in memory.
func (d *decoder) fields(data []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for v := range d.uncounted(data) {
			if !d.one() || !yield(v) {
				return
			}
		}
	}
}

// counted yields numbers within the same limit.
func (d *decoder) counted(numbers iter.Seq[uint64]) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for bits := range numbers {
			if !d.one() || !yield(bits) {
				return
			}
		}
	}
}

func (d *decoder) one() bool {
	if d.count++; d.count > maxFields {
		d.fail(fmt.Errorf("it has more than %d fields, which is the limit", maxFields))
	}
	return d.err == nil
}

// last is a message's field of a number, or zero.
func (d *decoder) last(data []byte, number protowire.Number) (found field) {
	for v := range d.fields(data) {
		if v.number == number {
			found = v
		}
	}
	return found
}

// repeated yields the numbers of a field, packed or not. Each has so many bytes; 0: it is a varint.
func (d *decoder) repeated(v field, width int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		if v.kind != protowire.BytesType {
			yield(v.bits)
			return
		}
		element := field{kind: [...]protowire.Type{0: protowire.VarintType, 4: protowire.Fixed32Type, 8: protowire.Fixed64Type}[width]}
		for data := v.bytes; len(data) > 0; {
			n := element.consume(data)
			if n < 0 {
				d.damaged(truncated)
				return
			}
			if data = data[n:]; !yield(element.bits) {
				return
			}
		}
	}
}

// bounded is an int64 as an int of any platform.
func bounded(bits uint64) int { return int(max(math.MinInt32, min(math.MaxInt32, int64(bits)))) }

func fromBits(bits uint64) float32 { return math.Float32frombits(uint32(bits)) }
