package gallery

import (
	"bytes"
	"hash/crc32"
	"hash/fnv"

	"pupil/internal/model"
)

// present finds entries by identity and features, up to half precision.
type present struct {
	last  map[uint64]int32 // the last entry of each hash
	other []int32          // of each entry, the one before with its hash; -1: none
}

// hashed is how many bytes of an entry's features are a part of its hash.
const hashed = 64

func hashOf(identity string, half []byte) uint64 {
	h := fnv.New64a()
	h.Write([]byte(identity))
	h.Write(half[:min(hashed, len(half))])
	return h.Sum64()
}

// has reports whether there is an entry of an identity with these features.
func (g *Gallery) has(identity string, row []float32) bool {
	p := &g.present
	if p.last == nil || len(p.other) > g.Len() {
		*p = present{last: make(map[uint64]int32, g.Len())}
	}
	for i := len(p.other); i < g.Len(); i++ { // those that have come since
		h := hashOf(g.Identities[i], g.half(i, hashed/2))
		before, ok := p.last[h]
		if !ok {
			before = -1
		}
		p.last[h], p.other = int32(i), append(p.other, before)
	}
	half := halves(row)
	at, ok := p.last[hashOf(identity, half)]
	for ; ok && at >= 0; at = p.other[at] {
		if g.Identities[at] == identity && bytes.Equal(g.half(int(at), g.Width), half) {
			return true
		}
	}
	return false
}

// half are the first n features of an entry in half precision.
func (g *Gallery) half(i, n int) []byte {
	n = min(n, g.Width)
	if i < g.large.len() {
		return g.large.half(i)[:2*n]
	}
	return halves(g.row(i, nil)[:n])
}

// Fingerprint is equal for features that are equal up to half precision, as those of one image are.
type Fingerprint uint64

// fingerprint joins two checksums that processors compute in hardware, since every entry of a large gallery needs one.
func fingerprint(half []byte) Fingerprint {
	return Fingerprint(crc32.ChecksumIEEE(half))<<32 | Fingerprint(crc32.Checksum(half, crc32.MakeTable(crc32.Castagnoli)))
}

// FingerprintOf returns the fingerprint that an entry with these pooled features would have.
func FingerprintOf(pooled []float32) Fingerprint {
	return fingerprint(halves(model.Unit(pooled, len(pooled))))
}

// Fingerprint returns that of an entry.
func (g *Gallery) Fingerprint(entry int) Fingerprint {
	return fingerprint(g.half(entry, g.Width))
}

// Features returns a copy of the unit features of some entries, [entries, Width].
func (g *Gallery) Features(entries []int) []float32 {
	return g.rows(make([]float32, len(entries)*g.Width), entries)
}
