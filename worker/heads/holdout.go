package heads

import (
	"math"
	"slices"
	"strconv"

	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/grouping"
	"pupil/internal/model"
)

// Holdout splits images of known classes in two, the same way for the same labels: of each class about a share is held
// out, spread evenly, and at least one image stays.
func Holdout(labels []int, share float64) (train, test []int) {
	seen := map[int]int{}
	for i, l := range labels {
		n := seen[l]
		seen[l]++
		// Image n of its class is held out when the whole number of images that are due rises with it.
		if n > 0 && math.Floor(float64(n+1)*share) > math.Floor(float64(n)*share) {
			test = append(test, i)
		} else {
			train = append(train, i)
		}
	}
	return train, test
}

// holdOut is Holdout for the images with some indices, in rising order. It keeps kin together, and holds out no kin of another image.
func holdOut(f model.Features, fresh []int, share float64) (held []int) {
	parts := kin(f)
	if len(parts) == len(f.Labels) {
		_, test := Holdout(subset.Pick(f.Labels, fresh), share)
		return subset.Pick(fresh, test)
	}
	parts = slices.DeleteFunc(parts, func(part []int) bool {
		return slices.ContainsFunc(part, func(i int) bool { _, found := slices.BinarySearch(fresh, i); return !found })
	})
	units := make([]grouping.Unit, len(parts))
	for u, part := range parts {
		units[u] = grouping.Unit{Strata: subset.Pick(f.Labels, part), Key: f.Sums[part[0]]}
	}
	for u, out := range grouping.HoldOut(units, share, true) {
		if out {
			held = append(held, parts[u]...)
		}
	}
	slices.Sort(held)
	return held
}

// kinNames returns the parts of kin as the groups of a cross-validation, or nil if all images are on their own.
func kinNames(f model.Features) []string {
	parts := kin(f)
	if len(parts) == len(f.Labels) {
		return nil
	}
	names := make([]string, len(f.Labels))
	for u, part := range parts {
		for _, i := range part {
			names[i] = strconv.Itoa(u)
		}
	}
	return names
}

// kin returns the parts of the images that belong on one side of a split: groups, and the copies of an image with its label.
func kin(f model.Features) [][]int {
	all := subset.All(len(f.Labels))
	joined, signatures := subset.Partition(slices.Clone(all)), make([]duplicate.Signature, len(all))
	grouping.Join(joined, func(i int) string { return f.Origin(i).Group })
	grouping.Join(joined, func(i int) string { return f.Result(i).Sum })
	for i, o := range f.Origins {
		if o.Signature != nil {
			signatures[i] = *o.Signature
		}
	}
	for _, copies := range duplicate.Group(signatures, all) {
		for _, i := range copies[1:] {
			if a, b := f.Result(i), f.Result(copies[0]); len(copies) <= duplicate.MostVersions && a.Label == b.Label && a.Target == b.Target {
				joined.Join(i, copies[0])
			}
		}
	}
	return joined.Parts(all)
}
