package tokenizer

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strings"
	"unicode/utf8"
)

// charMap is SentencePiece's precompiled character map: a double-array trie (darts-clone) from byte sequences to their replacements.
//
// A unit of the trie has its label in bits 0 to 7, and in bit 8 whether a key ends there. Bits 10 to 31 are the offset of its children, times 256 if
// bit 9 is set. The child for byte b lies at position^offset^b. That for byte 0 has bit 31 set, and below it the position of the key's replacement.
type charMap struct {
	units        []byte // of 4 bytes, little-endian
	replacements []byte // each ends with a zero
}

func parseCharMap(data []byte) (charMap, error) {
	if len(data) == 0 {
		return charMap{}, nil
	}
	if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
		return charMap{}, errors.New("its character map is truncated")
	}
	end := 4 + int(binary.LittleEndian.Uint32(data))
	return charMap{units: data[4:end], replacements: data[end:]}, nil
}

// apply replaces the longest key at each position.
func (m charMap) apply(text string) string {
	var b strings.Builder
	for text != "" {
		replacement, size := m.match(text)
		if size > 0 {
			b.Write(replacement)
		} else {
			_, size = utf8.DecodeRuneInString(text)
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}

// match returns the replacement and the size of the longest key that starts text, or size 0.
func (m charMap) match(text string) (replacement []byte, size int) {
	const leaf = 1 << 31
	children := func(at uint32) uint32 {
		unit := m.unit(at)
		return at ^ unit>>10<<(unit>>9&1*8)
	}
	at := children(0)
	for i := 0; i < len(text) && text[i] != 0; i++ {
		at ^= uint32(text[i])
		unit := m.unit(at)
		if unit&(leaf|0xff) != uint32(text[i]) {
			break
		}
		at = children(at)
		if position := m.unit(at) &^ leaf; unit>>8&1 == 1 && int(position) < len(m.replacements) {
			replacement, _, _ = bytes.Cut(m.replacements[position:], []byte{0})
			size = i + 1
		}
	}
	return replacement, size
}

// unit is 0, which matches no byte, outside of the trie.
func (m charMap) unit(at uint32) uint32 {
	if uint64(at) >= uint64(len(m.units)/4) {
		return 0
	}
	return binary.LittleEndian.Uint32(m.units[4*at:])
}
