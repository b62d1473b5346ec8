package grouping

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"pupil/internal/base/subset"
)

// Marks recognise some groups without naming them, so that a model can be handed on with them. They are short hashes, which one in a hundred of all other
// names fits too. So they neither give back a name, nor prove that a guessed one was among the groups.
type Marks struct {
	Rule   string   `json:"rule"`   // that has given the images their groups
	Range  uint64   `json:"range"`  // of the hashes
	Hashes []uint64 `json:"hashes"` // in rising order
}

// Mark returns the marks of the groups of some images, or nil if there are none.
func Mark(rule string, groups []string) *Marks {
	const strangers = 100 // of which one fits
	names := subset.Without(groups, []string{""})
	if rule == "" || len(names) == 0 {
		return nil
	}
	m := &Marks{Rule: rule, Range: strangers * uint64(len(names))}
	for _, name := range names {
		m.Hashes = append(m.Hashes, m.hash(name))
	}
	slices.Sort(m.Hashes)
	return m
}

func (m *Marks) hash(group string) uint64 {
	sum := sha256.Sum256([]byte(group))
	return binary.BigEndian.Uint64(sum[:]) % max(1, m.Range)
}

// Has reports whether a group may be one of those that were marked.
func (m *Marks) Has(group string) bool {
	_, found := slices.BinarySearch(m.Hashes, m.hash(group))
	return found
}
