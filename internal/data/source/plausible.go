package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
)

// checkPlausible looks at what any reader has made of a place, and refuses labels that were most likely misunderstood. Where all images are wanted,
// and nothing is learned, it only notes them.
func checkPlausible(ctx context.Context, parts []*Source, o Options) error {
	s := parts[0]
	if s.Layout == layoutPacked || o.assume.Intended || !o.divide {
		return nil
	}
	for _, check := range []func() error{
		s.checkSizes, s.checkOverlap, s.checkNames,
		func() error { return s.checkRunningNumbers(o) },
		func() error { return s.checkForMasks(ctx, o) },
	} {
		switch err := check(); {
		case err == nil:
		case o.All || o.from == None:
			s.Notes = append(s.Notes, err.Error())
		default:
			return Implausible(err)
		}
	}
	return nil
}

// Implausible adds to a doubt about some labels how to overrule it.
func Implausible(err error) error {
	return fmt.Errorf("%w (use --assume intended if the labels are right as they are)", err)
}

// checkSizes finds coordinates in the wrong unit or order.
func (s *Source) checkSizes() error {
	const few = 3 // objects, which may be slips
	switch f := s.findings; {
	case 2*f.Tiny.Count > f.Objects:
		return fmt.Errorf("%d of %d objects are no larger than a pixel (such as %s); if their coordinates are fractions of the image, multiply them by its size, "+
			"and for YOLO divide pixels by that only once", f.Tiny.Count, f.Objects, f.Tiny.Example)
	case 2*(f.Outside.Count+f.Clipped.Count) > f.Objects && f.Objects >= few:
		return fmt.Errorf("%d of %d objects reach beyond their images, or have no area (such as %s); check the order of their numbers, and that the images "+
			"have the size that they were labelled at", f.Outside.Count+f.Clipped.Count, f.Objects, cmp.Or(f.Outside.Example, f.Clipped.Example))
	}
	return nil
}

// checkOverlap finds masks of several people or versions that were taken for those of classes.
func (s *Source) checkOverlap() error {
	if s.findings.Overlap > 0.7 {
		return fmt.Errorf("the masks for %s cover nearly the same pixels, so they are unlikely to be classes; choose one folder with --labels", some(s.Classes[1:]))
	}
	return nil
}

// checkNames finds labels of which only some have a list of names.
func (s *Source) checkNames() error {
	unnamed := slices.DeleteFunc(slices.Clone(s.findings.Unnamed), target.IsBackground)
	if named := slices.DeleteFunc(subset.Without(s.Classes, unnamed), target.IsBackground); len(unnamed) > 0 && len(named) > 0 && s.findings.Objects > 0 {
		return mixedNames(named, unnamed)
	}
	return nil
}

func mixedNames(named, unnamed []string) error {
	return fmt.Errorf("some classes have names (%s) and others only numbers (%s), so one kind of object would become two classes; "+
		"name the numbers in a classes.txt, starting with 0", some(named), some(unnamed))
}

// placeholder is what a class is called for lack of a name.
var placeholder = regexp.MustCompile(`^(\d{1,4}|object|colour-[0-9a-f]{6})$`)

// CheckAddedClasses refuses new labels whose classes have only numbers where a student's have names, or the other way round.
func CheckAddedClasses(old, added []string) error {
	old, added = slices.DeleteFunc(slices.Clone(old), target.IsBackground), slices.DeleteFunc(slices.Clone(added), target.IsBackground)
	named := func(class string) bool { return !placeholder.MatchString(class) }
	switch {
	case len(old) == 0 || len(added) == 0:
	case all(old, named) && all(added, placeholder.MatchString):
		return Implausible(mixedNames(old, added))
	case all(old, placeholder.MatchString) && all(added, named):
		return Implausible(fmt.Errorf("the student's classes have only numbers (%s) and the new ones have names (%s), so one kind of object would become two "+
			"classes; use the student's numbers, or train afresh with names for all", some(old), some(added)))
	}
	return nil
}

// counted is a name that ends with a number, as cell_12 does.
var counted = regexp.MustCompile(`^(\D*)(\d{1,9})$`)

// checkRunningNumbers finds classes that count the images, or the objects in each image.
func (s *Source) checkRunningNumbers(o Options) error {
	const least, most = 4, 8 // classes that count, and kinds of them that are looked at
	if len(o.Classes) > 0 {
		return nil
	}
	byStem := map[string]map[string]int{}
	for _, class := range s.Classes {
		if m := counted.FindStringSubmatch(class); m != nil && (!s.kind().PerPixel || class != "0") {
			if byStem[m[1]] == nil {
				byStem[m[1]] = map[string]int{}
			}
			byStem[m[1]][class], _ = strconv.Atoi(m[2])
		}
	}
	for _, stem := range subset.Spread(slices.Sorted(maps.Keys(byStem)), most) {
		number := byStem[stem]
		classes := slices.SortedFunc(maps.Keys(number), func(a, b string) int { return cmp.Or(number[a]-number[b], cmp.Compare(a, b)) })
		switch {
		case len(classes) < least:
		case s.kind().Located && s.countsObjects(number, number[classes[0]]):
			return fmt.Errorf("the classes %s seem to count the objects of each image, and not to say what they are; give all objects of a kind one class, "+
				"which for plain numbers is a matter of repeating its name in classes.txt", some(classes))
		case s.kind().ByClass && !o.Shown && len(classes) >= max(10, len(s.Images)):
			return fmt.Errorf("each image has a class of its own (%s), which seems to be a running number; choose other labels with --labels or --label-columns, "+
				"or use --labels none", some(classes))
		}
	}
	return nil
}

// countsObjects reports whether no class recurs within an image, and either none recurs at all, or each image has the first few, and not always as many.
func (s *Source) countsObjects(number map[string]int, first int) bool {
	const sample = 200
	lengths, seen, recurs, gaps := map[int]bool{}, map[string]bool{}, false, false
	labelled := slices.DeleteFunc(slices.Clone(s.Images), func(m Image) bool { return m.Target == "" })
	for _, m := range subset.Spread(labelled, sample) {
		n, last := 0, first-1
		for class, amount := range target.Amounts(m.Target) {
			if k, ok := number[class]; ok && !s.kind().PerPixel && amount > 1 {
				return false
			} else if ok {
				n, last, recurs, seen[class] = n+1, max(last, k), recurs || seen[class], true
			}
		}
		if gaps = gaps || last-first+1 != n; n > 0 {
			lengths[n] = true
		}
	}
	return !recurs && len(seen) >= 10 && len(labelled) > 1 || !gaps && len(lengths) >= 3
}

var firstNumber = regexp.MustCompile(`\d+`)

// checkForMasks finds masks among the images, under names that do not give them away: flat images that are numbered and sized like photographs.
func (s *Source) checkForMasks(ctx context.Context, o Options) error {
	const sample, partners, largestLossy = 16, 2, 256 << 10
	if o.All || o.from == Folders || o.from == Subfolders || s.kind().Located && s.Classes != nil {
		return nil
	}
	key := func(m Image) string {
		name := strings.ToLower(withoutEnding(path.Base(m.path)))
		if number := firstNumber.FindString(name); number != "" {
			return strings.TrimLeft(number, "0")
		}
		word, _, _ := strings.Cut(name, "_")
		return word
	}
	byKey := map[string][]int{}
	for i, m := range s.Images {
		if k := key(m); m.path != "" && m.clip == nil && len(byKey[k]) <= partners {
			byKey[k] = append(byKey[k], i)
		}
	}
	var found []string
	tried := subset.Spread(slices.Sorted(maps.Keys(byKey)), sample)
	for _, k := range tried {
		group := slices.SortedStableFunc(slices.Values(subset.Pick(s.Images, byKey[k])), func(a, b Image) int { return cmp.Compare(a.size, b.size) })
		if len(group) > 1 && (group[0].size <= largestLossy || !annotation.Lossy(group[0].path)) && masksPhoto(ctx, group[0], group[len(group)-1]) {
			found = append(found, fmt.Sprintf("%s of %s", group[0].path, group[len(group)-1].path))
		}
	}
	if len(found) < 2 || 2*len(found) < len(tried) {
		return nil
	}
	advice := "name each mask after its image, in a folder called masks or one that you pass to --labels"
	if !o.kind().Located {
		advice += ", and use --task masks"
	}
	return fmt.Errorf("some of the images look like masks of the others, such as %s; to learn them, %s", found[0], advice)
}

func masksPhoto(ctx context.Context, mask, photo Image) bool {
	a, err := mask.Read(ctx)
	b, failed := photo.Read(ctx)
	return err == nil && failed == nil && annotation.CouldMask(a, b)
}
