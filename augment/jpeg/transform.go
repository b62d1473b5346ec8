package jpeg

import "encoding/binary"

// flat writes the samples of a block that has only a DC coefficient: what kernel.InverseDCT writes for it.
func flat(dc int32, dst []uint8, stride int) {
	sample := min(max((dc<<2+1<<4)>>5+128, 0), 255)
	for y := range 8 {
		binary.LittleEndian.PutUint64(dst[y*stride:], uint64(sample)*0x0101010101010101)
	}
}
