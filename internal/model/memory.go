package model

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/images"
)

// This file decides which labelled images can measure a model: those that are new to it, with labels that no model has made.

// Origin is what that depends on, besides an image's checksum.
type Origin struct {
	Signature *duplicate.Signature // nil: not known
	Group     string               // as in images.Item
	Predicted bool                 // likewise
}

// OriginOf returns that of an image with its bytes. With sign, a labelled image is decoded for its signature.
func OriginOf(item images.Item, data []byte, sign bool) Origin {
	o := Origin{Group: item.Group, Predicted: item.Predicted}
	if sign && (item.Label >= 0 || item.Target != "") {
		o.Signature = duplicate.Of(data)
	}
	return o
}

// Memory is what some networks and heads have learned. A nil Memory has nothing.
type Memory struct {
	Incomplete bool // a student has also learned images of which there is no record

	images []Known
	copies []*duplicate.Set
	groups []func(group string) bool
}

// AddHead adds the images that a head, which may be nil, was fitted to.
func (y *Memory) AddHead(h *Head) {
	if h != nil {
		y.images = append(y.images, h.Fitted)
	}
}

// Add adds some images, and the set that recognises their copies, which may be nil.
func (y *Memory) Add(images Known, copies *duplicate.Set) {
	y.images, y.copies = append(y.images, images), append(y.copies, copies)
}

// AddImages adds the images that a classifier is fitted to.
func (y *Memory) AddImages(f Features) {
	var all []duplicate.Signature
	for _, o := range f.Origins {
		if o.Signature != nil {
			all = append(all, *o.Signature)
		}
	}
	y.Add(NewKnown(f.Sums), duplicate.NewSet(all))
}

// AddGroups adds the groups that a function recognises.
func (y *Memory) AddGroups(has func(group string) bool) { y.groups = append(y.groups, has) }

// HasGroup reports whether some images of a group have been learned.
func (y *Memory) HasGroup(group string) bool {
	return y != nil && group != "" && slices.ContainsFunc(y.groups, func(has func(string) bool) bool { return has(group) })
}

// Signs reports whether Has needs the signatures of images.
func (y *Memory) Signs() bool {
	return y != nil && slices.ContainsFunc(y.copies, func(s *duplicate.Set) bool { return s != nil })
}

// Has reports whether an image has been learned, or is a copy of one that has.
func (y *Memory) Has(sum string, o Origin) bool {
	return y != nil && (slices.ContainsFunc(y.images, func(k Known) bool { return k.Has(sum) }) ||
		slices.ContainsFunc(y.copies, func(s *duplicate.Set) bool { return s.Has(o.Signature) }))
}

// Excluded counts the labelled images that a score leaves out.
type Excluded struct {
	Learned   int // they are in the Memory
	Grouped   int // other images of their groups are
	Predicted int // their labels are a model's answers
}

// Admits reports whether a labelled image can measure a model with a memory, and counts it otherwise.
func (x *Excluded) Admits(y *Memory, sum string, o Origin) bool {
	switch {
	case y.Has(sum, o):
		x.Learned++
	case y.HasGroup(o.Group):
		x.Grouped++
	case o.Predicted:
		x.Predicted++
	default:
		return true
	}
	return false
}

// Admitted returns the indices of the images that it Admits.
func (x *Excluded) Admitted(y *Memory, f Features) []int {
	return subset.Where(len(f.Sums), func(i int) bool { return x.Admits(y, f.Sums[i], f.Origin(i)) })
}
