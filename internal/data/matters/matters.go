// Package matters names the properties of an image that its label may depend on. Training must preserve these, so they decide which augmentations a job gets.
package matters

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/nearest"
)

// Set is some properties. Its text, as in a flag or in JSON, is their names separated by commas.
type Set uint8

// The properties.
const (
	Orientation Set = 1 << iota // no flips or rotations
	Size                        // no crops or zoom, and views of the size of the student's input
	Edges                       // whole images, without crops, shifts or occlusion
	Colour                      // no changes of brightness, contrast, saturation or hue, and no blends
)

var names = []string{"orientation", "size", "edges", "colour"}

// none is the text of an empty set, for a user who must give a value.
const none = "none"

// Any reports whether the set has one of some properties.
func (s Set) Any(of Set) bool { return s&of != 0 }

func (s Set) names() (list []string) {
	for i, name := range names {
		if s.Any(1 << i) {
			list = append(list, name)
		}
	}
	return list
}

func (s Set) String() string { return strings.Join(s.names(), ",") }

// List names the properties in a sentence, as in "size, edges and colour".
func (s Set) List() string {
	list := s.names()
	if last := len(list) - 1; last > 0 {
		return strings.Join(list[:last], ", ") + " and " + list[last]
	}
	return s.String()
}

// Clause says that the properties matter, as in "size and colour matter".
func (s Set) Clause() string {
	if len(s.names()) > 1 || s == Edges {
		return s.List() + " matter"
	}
	return s.List() + " matters"
}

// Set adds the properties that a text names, so that a flag can be repeated.
func (s *Set) Set(text string) error {
	for word := range strings.SplitSeq(strings.ToLower(text), ",") {
		word = strings.Replace(strings.TrimSpace(word), "color", "colour", 1)
		if i := slices.Index(names, word); i >= 0 {
			*s |= 1 << i
		} else if word != "" && word != none {
			advice := "choose among " + strings.Join(names, ", ") + ", or " + none
			if near := nearest.Word(word, names); near != "" {
				advice = "did you mean " + near + "?"
			}
			return fmt.Errorf("%.40q is not a property that can matter; %s", word, advice)
		}
	}
	return nil
}

// Type names the value in a flag's help.
func (Set) Type() string { return "list" }

// MarshalText implements encoding.TextMarshaler.
func (s Set) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Set) UnmarshalText(text []byte) error {
	*s = 0
	return s.Set(string(text))
}
