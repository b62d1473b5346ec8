package onnxfile

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"unicode"

	"pupil/storage/safetensors"
)

// types are the values of TensorProto.DataType that can be read.
var types = map[uint64]safetensors.DType{
	1: safetensors.F32, 2: safetensors.U8, 3: safetensors.I8, 4: safetensors.U16, 5: safetensors.I16, 6: safetensors.I32, 7: safetensors.I64,
	9: safetensors.Bool, 10: safetensors.F16, 11: safetensors.F64, 12: safetensors.U32, 13: safetensors.U64, 16: safetensors.BF16,
}

// Type is the type that a number of TensorProto.DataType stands for; "": one that cannot be read.
func Type(number int) safetensors.DType { return types[uint64(number)] }

// listWidths are the bytes of a number in the fields that list a tensor's elements, by the fields' numbers; 0: a varint.
var listWidths = map[int]int{4: 4, 5: 0, 7: 0, 10: 8, 11: 0}

// tensor decodes a TensorProto. One of a type that cannot be read has neither DType nor Data.
func (d *decoder) tensor(data []byte) *safetensors.Tensor {
	t, place, outside := &safetensors.Tensor{}, map[string]string{}, false
	for v := range d.uncounted(data) {
		switch v.number {
		case 1:
			for bits := range d.counted(d.repeated(v, 0)) {
				t.Shape = append(t.Shape, bounded(bits))
			}
		case 2:
			t.DType = types[v.bits]
		case 8:
			t.Name = string(v.bytes)
		case 9:
			t.Data = v.bytes
		case 13:
			key, value := d.entry(v.bytes)
			place[key] = value
		case 14:
			outside = v.bits == 1
		}
	}
	switch {
	case len(t.Shape) > MaxRank:
		d.fail(fmt.Errorf("tensor %.60q has %d dimensions, and the limit is %d", t.Name, len(t.Shape), MaxRank))
		return t
	case t.DType == "":
		t.Data = nil
		return t
	case outside:
		t.Data = d.outside(t.Name, place)
	case t.Data == nil:
		t.Data = d.listed(data, t.DType.Size())
	}
	if n, err := t.Len(); err != nil || len(t.Data)%t.DType.Size() != 0 || len(t.Data)/t.DType.Size() != n {
		d.damaged("tensor %.60q has %d bytes, which do not fit %s %v", t.Name, len(t.Data), t.DType, t.Shape)
	}
	return t
}

// listed is the elements of a tensor that has them as numbers, as so many little-endian bytes each.
func (d *decoder) listed(data []byte, size int) (elements []byte) {
	var element [8]byte
	for v := range d.uncounted(data) {
		if width, ok := listWidths[int(v.number)]; ok {
			for bits := range d.repeated(v, width) {
				binary.LittleEndian.PutUint64(element[:], bits)
				elements = append(elements, element[:size]...)
			}
		}
	}
	return elements
}

// outside is the bytes of a tensor that another file has.
func (d *decoder) outside(tensor string, place map[string]string) []byte {
	name := strings.TrimPrefix(place["location"], "./")
	if name == "." || !fs.ValidPath(name) || strings.ContainsFunc(name, func(r rune) bool { return unicode.IsControl(r) || r == '\\' || r == ':' }) {
		d.fail(fmt.Errorf("tensor %.60q has its data in %.100q, which is outside the model's folder", tensor, name))
	}
	if d.external == nil {
		d.fail(fmt.Errorf("tensor %.60q has its data in %.100q; save the network as a single file", tensor, name))
	}
	data, read := d.files[name]
	if !read && d.err == nil {
		var err error
		if data, err = d.external(name); err != nil {
			d.fail(fmt.Errorf("its external data %.100q: %w", name, err))
		}
		d.files[name] = data
	}
	size := uint64(len(data))
	offset, badOffset := strconv.ParseUint(cmp.Or(place["offset"], "0"), 10, 63)
	length, badLength := strconv.ParseUint(cmp.Or(place["length"], strconv.FormatUint(size-min(offset, size), 10)), 10, 63)
	if badOffset != nil || badLength != nil || offset+length > size {
		d.damaged("tensor %.60q is not within the %d bytes of %.100q, which may be truncated", tensor, size, name)
		return nil
	}
	return data[offset : offset+length]
}
