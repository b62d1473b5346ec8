package images

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"pupil/internal/data/target"
	"pupil/storage/location"
)

// Targeted is the set of the images that have a target.
func (s *Set) Targeted() *Set {
	return s.where(func(i Item) bool { return i.Target != "" })
}

// where is the set of the images that keep accepts.
func (s *Set) where(keep func(Item) bool) *Set {
	other := &Set{Classes: s.Classes, Task: s.Task, Count: -1, Others: s.Others, parts: slices.Clone(s.parts), opened: s.opened}
	for i, p := range s.parts {
		other.parts[i].all = func(ctx context.Context) iter.Seq2[Item, error] {
			return func(yield func(Item, error) bool) {
				for item, err := range p.all(ctx) {
					if (err != nil || keep(item)) && !yield(item, err) {
						return
					}
				}
			}
		}
	}
	return other
}

// forTask drops a part's labels if they are for another task than the one that was asked for, as those of a packed dataset can be.
func (r *reader) forTask(p part) part {
	if target.KindOf(r.Task).ByClass || p.task == r.Task {
		return p
	}
	if !target.KindOf(p.task).ByClass {
		r.Say(fmt.Sprintf("note: %s is read without labels: they are for the task %.40q, not %s", location.Redact(p.name), p.task, r.Task))
	}
	all := p.all
	p.task, p.classes, p.labels = "", nil, nil
	p.all = func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) {
			for item, err := range all(ctx) {
				if item.Label, item.Target = -1, ""; !yield(item, err) {
					return
				}
			}
		}
	}
	return p
}
