package tflite

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"
)

// flexMap is a FlexBuffer that holds a map of int, float32 and bool: the options of a custom operator. All its numbers have 4 bytes, and an
// offset counts backwards from its own place.
func flexMap(fields map[string]any) (data []byte) {
	const (
		width                        = 4
		integer, real, mapping, flag = 1, 3, 9, 26
	)
	number := func(v int) { data = binary.LittleEndian.AppendUint32(data, uint32(v)) }
	offset := func(to int) { number(len(data) - to) }
	align := func() { data = append(data, make([]byte, -len(data)&(width-1))...) }
	packed := func(kind byte) byte { return kind<<2 | 2 } // with the logarithm of the width

	keys := slices.Sorted(maps.Keys(fields))
	var places []int
	for _, key := range keys {
		places, data = append(places, len(data)), append(data, key+"\x00"...)
	}
	align()
	number(len(keys))
	index := len(data)
	for _, place := range places {
		offset(place)
	}
	offset(index)
	number(width)
	number(len(keys))
	values, kinds := len(data), []byte(nil)
	for _, key := range keys {
		kind, bits := byte(flag), 0
		switch v := fields[key].(type) {
		case int:
			kind, bits = integer, v
		case float32:
			kind, bits = real, int(math.Float32bits(v))
		case bool:
			if v {
				bits = 1
			}
		}
		number(bits)
		kinds = append(kinds, packed(kind))
	}
	data = append(data, kinds...)
	align()
	offset(values)
	return append(data, packed(mapping), width)
}
