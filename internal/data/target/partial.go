package target

import (
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/subset"
)

// This file is about masks and boxes that were made without looking for some classes.

var backgroundName = regexp.MustCompile(`(?i)^_*(background|bg)_*$`)

// IsBackground reports whether a class of masks stands for the absence of objects.
func IsBackground(class string) bool { return backgroundName.MatchString(class) }

// Partial reports whether masks or boxes have classes that were not sought.
func Partial(label string) bool {
	return (strings.HasPrefix(label, `{"boxes"`) || strings.HasPrefix(label, `{"width"`)) && strings.Contains(label, `"unknown":[`)
}

// Unsought returns masks or boxes with more classes that were not sought. Other targets stay as they are.
func Unsought(label string, classes []string) string {
	if o, err := DecodeObjects(label); err == nil {
		o.Unsought = subset.Without(slices.Concat(o.Unsought, classes), nil)
		return o.Encode()
	}
	if m, err := DecodeMask(label); err == nil && slices.ContainsFunc(m.Classes, IsBackground) {
		m.Unsought = subset.Without(slices.Concat(m.Unsought, classes), nil)
		return m.Encode()
	}
	return label
}

// Complete takes the classes that a label has not sought from an older one of the same image.
func Complete(label, older string) string {
	if !Partial(label) {
		return label
	}
	both := func(a, b []string) []string { return subset.Without(a, subset.Without(a, b)) }
	if old, err := DecodeObjects(older); err == nil {
		o, _ := DecodeObjects(label) // it is of the same task
		o.Boxes = append(slices.DeleteFunc(old.Boxes, func(b Box) bool { return !slices.Contains(o.Unsought, b.Class) }), o.Boxes...)
		o.Unsought = both(o.Unsought, old.Unsought)
		return o.Encode()
	}
	m, err := DecodeMask(label)
	old, missing := DecodeMask(older)
	if err != nil || missing != nil {
		return label
	}
	m = m.As(subset.Without(slices.Concat(m.Classes, m.Unsought), nil))
	ground := uint8(slices.IndexFunc(m.Classes, IsBackground))
	for i, class := range old.Resized(m.Width, m.Height).As(m.Classes).Pixels {
		if m.Pixels[i] == ground && (class == Unknown || slices.Contains(m.Unsought, m.Classes[class])) {
			m.Pixels[i] = class
		}
	}
	m.Unsought = both(m.Unsought, old.Unsought)
	return m.Encode()
}
