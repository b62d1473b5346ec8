// Package target is the stored form of labels that are not classes: an image's Target in a source, and in a dataset's index.
package target

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/internal/base/subset"
)

// Tagging is the label of an image with tags. A tag of the dataset that is in neither list does not apply.
// Tags go by name, since datasets number them differently.
type Tagging struct {
	Yes     []string `json:"yes"`
	Unknown []string `json:"unknown,omitempty"`
}

// Encode returns the target. It does not depend on the order of the tags.
func (t Tagging) Encode() string {
	sorted := func(tags []string) []string {
		tags = append([]string{}, tags...)
		slices.Sort(tags)
		return slices.Compact(tags)
	}
	data, _ := json.Marshal(Tagging{sorted(t.Yes), sorted(t.Unknown)}) // strings cannot fail
	return string(data)
}

// DecodeTags reads what Tagging.Encode wrote.
func DecodeTags(target string) (t Tagging, err error) {
	if json.Unmarshal([]byte(target), &t) != nil || t.Yes == nil {
		return Tagging{}, fmt.Errorf(`%.80q is not a list of tags such as {"yes":["sea"]}`, target)
	}
	return t, nil
}

// Largest bounds the magnitude of a number, so that differences of two fit into the float32 of an export.
const Largest = 1e30

// EncodeNumber returns the target for a value within Largest.
func EncodeNumber(value float64) string { return strconv.FormatFloat(value, 'g', -1, 64) }

// DecodeNumber reads what EncodeNumber wrote.
func DecodeNumber(target string) (float64, error) {
	value, err := strconv.ParseFloat(target, 64)
	if err != nil || !(math.Abs(value) <= Largest) {
		return 0, fmt.Errorf("%.80q is not a number between %g and %g", target, -Largest, Largest)
	}
	return value, nil
}

// OtherError refuses to read labels as classes, because they are plainly for another task.
type OtherError struct {
	Task string
	Err  error
}

func (e *OtherError) Error() string { return e.Err.Error() }
func (e *OtherError) Unwrap() error { return e.Err }

// Renamed returns tags, masks or boxes with other names for their classes, several of which may get the same. Other targets stay as they are.
func Renamed(label string, rename func(class string) string) string {
	all := func(classes []string) (renamed []string) {
		for _, class := range classes {
			renamed = append(renamed, rename(class))
		}
		return renamed
	}
	if t, err := DecodeTags(label); err == nil {
		return Tagging{all(t.Yes), subset.Without(all(t.Unknown), all(t.Yes))}.Encode()
	}
	if o, err := DecodeObjects(label); err == nil {
		for i, b := range o.Boxes {
			o.Boxes[i].Class = rename(b.Class)
		}
		o.Unsought = all(o.Unsought)
		return o.Encode()
	}
	if m, err := DecodeMask(label); err == nil {
		m.Classes, m.Unsought = all(m.Classes), all(m.Unsought)
		return m.As(subset.Without(m.Classes, nil)).Encode()
	}
	return label
}
