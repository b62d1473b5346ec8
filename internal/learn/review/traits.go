package review

import "slices"

// fewestAlike is the number of images that a Trait needs.
const fewestAlike = 3

// Trait is something that would be a fault in one image, but is usual in a class: the images of "night" are dark.
type Trait struct {
	Class  int
	Reason string // as in a Finding
}

// addFaults reports findings about single images, except in classes where most images have one. These get a Trait instead.
func (r reviewer) addFaults(found []Finding) {
	s := r.space
	label := func(f Finding) int { return s.images[f.Images[0]].Label }
	reasons, usual := map[int][]string{}, map[int]bool{}
	for _, f := range found {
		reasons[label(f)] = append(reasons[label(f)], f.Reason)
	}
	several := s.sortable()
	for class, members := range s.members {
		if n := len(reasons[class]); several && n >= fewestAlike && 2*n > len(members) {
			slices.Sort(reasons[class]) // puts the majority's reason in the middle
			usual[class], r.Traits = true, append(r.Traits, Trait{class, reasons[class][n/2]})
		}
	}
	r.Findings = append(r.Findings, slices.DeleteFunc(found, func(f Finding) bool { return usual[label(f)] })...)
}
