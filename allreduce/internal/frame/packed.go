package frame

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// A message may carry a sum of int32 as Packed. No bit is lost: the elements form blocks of 32, and each block has only as many bits for an element as
// its largest one needs. Gradients have few large values, and those of frozen layers are all 0.
//
// The payload begins with a byte for each block, its width. Then come the blocks, each of 4 * width bytes: the lowest bits of its elements in two's
// complement, from the lowest bit of the first byte on. Zeros fill the last block. The functions below take and give int32s as little-endian bytes.
const (
	blockLen   = 32
	blockBytes = 4 * blockLen

	// widest is the largest width at which two elements fit into a word at any bit of its first byte. A block that needs more gets 32.
	widest = 28
)

type (
	block [blockBytes]byte
	// window is a packed block and the memory behind it, so that whole words can be read and written.
	window [blockBytes + 8]byte
)

func blocks(elements int) int { return (elements + blockLen - 1) / blockLen }

// Pack writes the int32s of src to dst, which is as long, and returns the length of the result. It returns 0 if that would save nothing.
func Pack(dst, src []byte) int {
	n := blocks(len(src) / 4)
	end := n
	var zeros block
	for i := range n {
		b := wholeBlock(src[i*blockBytes:], &zeros)
		width := b.width()
		if end+4*width >= len(dst) {
			return 0
		}
		if rest := dst[end:]; len(rest) >= len(window{}) {
			b.pack((*window)(rest), width)
		} else {
			var last window
			b.pack(&last, width)
			copy(rest, last[:])
		}
		dst[i], end = byte(width), end+4*width
	}
	return end
}

// Unpack overwrites the int32s of dst by those of a payload that Decode has accepted, which has as many.
func Unpack(dst, payload []byte) { unpackBlocks(dst, payload, payload[blocks(len(dst)/4):]) }

// AddPacked is like Unpack, but adds to dst, modulo 2^32.
func AddPacked(dst, payload []byte) {
	var terms [32 * blockBytes]byte
	widths, rest := payload, payload[blocks(len(dst)/4):]
	for len(dst) > 0 {
		n := min(len(dst), len(terms))
		rest = unpackBlocks(terms[:n], widths, rest)
		Add(Int32, dst[:n], terms[:n])
		dst, widths = dst[n:], widths[blocks(n/4):]
	}
}

// unpackBlocks fills dst from the first blocks of packed, and returns the others.
func unpackBlocks(dst, widths, packed []byte) (rest []byte) {
	for i, width := range widths[:blocks(len(dst)/4)] {
		if to := dst[i*blockBytes:]; len(to) >= blockBytes && len(packed) >= len(window{}) {
			(*block)(to).unpack((*window)(packed), int(width))
		} else {
			var b block
			var w window
			copy(w[:], packed)
			b.unpack(&w, int(width))
			copy(to, b[:])
		}
		packed = packed[4*int(width):]
	}
	return packed
}

// packedSize is the length that a payload of so many elements must have by its widths. No payload has the length that it returns for impossible ones.
func packedSize(payload []byte, elements uint32) uint64 {
	size := (uint64(elements) + blockLen - 1) / blockLen
	for _, width := range payload[:min(size, uint64(len(payload)))] {
		if width > widest && width != 32 {
			return math.MaxUint64
		}
		size += 4 * uint64(width)
	}
	return size
}

// wholeBlock returns the first block of src. If src is shorter, that is a copy in zeros.
func wholeBlock(src []byte, zeros *block) *block {
	if len(src) >= blockBytes {
		return (*block)(src)
	}
	copy(zeros[:], src)
	return zeros
}

// width is the number of bits that hold every element. An element needs those up to the highest that differs from the one below.
func (b *block) width() int {
	var changes uint64
	for at := 0; at < blockBytes; at += 16 {
		x, y := binary.LittleEndian.Uint64(b[at:]), binary.LittleEndian.Uint64(b[at+8:])
		changes |= x ^ x<<1&^(1<<32) | (y ^ y<<1&^(1<<32))
	}
	if width := bits.Len32(uint32(changes) | uint32(changes>>32)); width <= widest {
		return width
	}
	return 32
}

// pack writes two elements at a time. The masks on the shifts and on the position change nothing, but spare the compiler's checks.
func (b *block) pack(dst *window, width int) {
	if width == 32 {
		*(*block)(dst[:]) = *b
		return
	}
	w := uint(width) & 63
	mask := uint64(1)<<w - 1
	var word uint64
	var bit uint
	for at := 0; at < blockBytes && w > 0; at += 8 {
		x := binary.LittleEndian.Uint64(b[at:])
		word |= (x&mask | x>>32&mask<<w) << (bit & 7)
		binary.LittleEndian.PutUint64(dst[bit>>3&(blockBytes-1):], word)
		word >>= (bit&7 + 2*w) & 56
		bit += 2 * w
	}
}

// unpack reverses pack.
func (b *block) unpack(src *window, width int) {
	switch width {
	case 0:
		*b = block{}
	case 32:
		*b = block(src[:])
	default:
		w, above := uint(width)&63, uint(32-width)&31
		for at, bit := 0, uint(0); at < blockBytes; at, bit = at+8, bit+2*w {
			pair := binary.LittleEndian.Uint64(src[bit>>3&(blockBytes-1):]) >> (bit & 7)
			binary.LittleEndian.PutUint32(b[at:], uint32(int32(pair)<<above>>above))
			binary.LittleEndian.PutUint32(b[at+4:], uint32(int32(pair>>w)<<above>>above))
		}
	}
}
