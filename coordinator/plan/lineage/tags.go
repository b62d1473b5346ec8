package lineage

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// AlignTags says what two sets of labels mean for each other's tags, given the tags that each names. A tag is unknown in the set that does not name it.
// The exception is a new tag that nearly all new images have: it needs counterexamples, so the old images count as lacking it. These tags are returned.
func (m *Merge) AlignTags(old, given []string, parts []*dataset.Source) (assumed []string) {
	const enough = 10 // counterexamples
	added := subset.Without(given, old)
	lacking := map[string]int{}
	for _, image := range parts[0].Images {
		if t, err := target.DecodeTags(image.Target); err == nil {
			for _, tag := range subset.Without(added, append(t.Yes, t.Unknown...)) {
				lacking[tag]++
			}
		}
	}
	assumed = slices.DeleteFunc(slices.Clone(added), func(tag string) bool { return lacking[tag] >= enough })
	markUnknown(subset.Without(added, assumed), m.Train, m.Test)
	markUnknown(subset.Without(old, given), parts...)
	return assumed
}

func markUnknown(tags []string, sources ...*dataset.Source) {
	for _, s := range sources {
		for i, image := range s.Images {
			if t, err := target.DecodeTags(image.Target); err == nil && len(tags) > 0 {
				t.Unknown = append(t.Unknown, subset.Without(tags, t.Yes)...)
				s.Images[i].Target = t.Encode()
			}
		}
	}
}

// completeTags fills in what a label leaves unknown from an older one of the same image. Other labels than tags stay as they are.
func completeTags(label, older string) string {
	t, err := target.DecodeTags(label)
	old, missing := target.DecodeTags(older)
	if err != nil || missing != nil {
		return label
	}
	among := func(tags []string) []string { return subset.Without(t.Unknown, subset.Without(t.Unknown, tags)) }
	return target.Tagging{Yes: append(t.Yes, among(old.Yes)...), Unknown: among(old.Unknown)}.Encode()
}
