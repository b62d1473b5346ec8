// Package assume holds what a user says about labels whose files leave the meaning open.
package assume

import (
	"errors"
	"fmt"
	"strings"
)

// Set is the words of --assume. Where neither word of a pair is set, the labels decide.
type Set struct {
	Empty, Unlabelled   bool // what has no annotation is absent, or has not been looked at
	Background, Strokes bool // unpainted pixels are background, or unknown
	NoCrowds            bool // boxes that are marked as crowds or as difficult are ordinary objects
	Intended            bool // labels are used even if they are implausible
	Checked             bool // a person has checked the labels that a model has made
}

// Parse reads words that are separated by commas.
func Parse(text string) (s Set, err error) {
	words := map[string]*bool{
		"empty": &s.Empty, "unlabelled": &s.Unlabelled, "unlabeled": &s.Unlabelled, "background": &s.Background, "strokes": &s.Strokes,
		"no-crowds": &s.NoCrowds, "intended": &s.Intended, "checked": &s.Checked,
	}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		if words[word] == nil {
			return Set{}, fmt.Errorf("%.40q is not empty, unlabelled, background, strokes, no-crowds, intended or checked", word)
		}
		*words[word] = true
	}
	switch {
	case s.Empty && s.Unlabelled:
		return Set{}, errors.New("empty and unlabelled contradict each other; choose one")
	case s.Background && s.Strokes:
		return Set{}, errors.New("background and strokes contradict each other; choose one")
	}
	return s, nil
}

// BlankIsEmpty reports whether images that a tool lists without any annotation show nothing. Tools list the images that nobody has looked at in the
// same way, which is the likelier reason where they are over two thirds of all.
func (s Set) BlankIsEmpty(blank, others int) bool {
	return s.Empty || !s.Unlabelled && blank <= 2*others
}
