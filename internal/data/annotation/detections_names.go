package annotation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"pupil/augment/filetype"
)

// nameDetected returns the names of the numbered classes of some results, and notes where these come from, or why there are none. A list of names may belong
// to another model, so it counts only if it has every number, and all ways in which the writer may have counted give the same names.
func (s *Set) nameDetected(file File, out *Detections) map[int]string {
	used, index := slices.Sorted(maps.Keys(s.results.numbers)), s.results.index
	if len(used) == 0 {
		return nil
	}
	out.Unnamed = "no file names the classes"
	for _, l := range s.listsOfDetected(file, used) {
		var fitting []map[int]string
		for _, names := range s.numberings(l, used) {
			if !slices.ContainsFunc(used, func(n int) bool { return names[n] == "" }) {
				fitting = append(fitting, names)
			}
		}
		indexed := index != nil && l.dataset == index
		if indexed && fitting == nil && used[0] > 0 && !l.consecutive() { // the dataset has picked some of the detector's classes, with their ids
			fitting = append(fitting, l.names)
		}
		switch doubt := disagreement(fitting, used); {
		case l.fault != nil:
			out.Unnamed = l.fault.Error()
		case doubt != "":
			out.Unnamed = fmt.Sprintf("it is unclear whether %s of %s", doubt, l)
		case fitting == nil && indexed:
			out.Unnamed, out.Conflict = fmt.Sprintf("its category_id goes from %d to %d, which does not fit the categories of %s", used[0], used[len(used)-1], l), true
		case fitting == nil:
			out.Unnamed = fmt.Sprintf("the numbers go from %d to %d, and some have no name in %s", used[0], used[len(used)-1], l)
		case indexed:
			out.Format, out.Unnamed = out.Format+", with the images and classes of "+l.String(), ""
			return fitting[0]
		default:
			out.Format, out.Unnamed, out.Conflict = fmt.Sprintf("%s, named by %s (%d is %.80q)", out.Format, l, used[0], fitting[0][used[0]]), "", false
			return fitting[0]
		}
	}
	return nil
}

// disagreement describes the first used number to which some numberings give different names, or returns "".
func disagreement(numberings []map[int]string, used []int) string {
	for _, n := range used {
		for _, names := range numberings {
			if first := numberings[0][n]; names[n] != first {
				return fmt.Sprintf("the category_id %d is %.80q or %.80q", n, first, names[n])
			}
		}
	}
	return ""
}

// cocoGaps are the ids up to 90 that none of COCO's 80 classes has.
var cocoGaps = []int{12, 26, 29, 30, 45, 66, 68, 69, 71, 83}

// cocoImage matches the names of COCO's own images, on which Ultralytics writes COCO's ids.
var cocoImage = regexp.MustCompile(`(^|/)000000\d{6}\.\w+$`)

// numberings returns the ways in which the writer of the results may have numbered the classes of a list. SAHI and the files for single images count a model's
// classes from 0. Ultralytics' save_json counts them from 1, but its older versions from 0. MMDetection and Detectron2 write a dataset's ids.
func (s *Set) numberings(l *classList, used []int) (ways []map[int]string) {
	r, classes := s.results, l.ordered()
	if len(classes) > 0 && (classes[0] == "N-A" || l.dataset != nil && l.dataset.isParent(classes[0])) { // as DETR and Roboflow fill the id 0
		if classes = classes[1:]; !r.sahi {
			return append(ways, l.names)
		}
	}
	coco := len(classes) == 80 && classes[0] == "person" && classes[79] == "toothbrush"
	isJSON := filetype.Ending(l.file.Path) == ".json"
	switch {
	case r.sahi && l.dataset != nil:
		return append(ways, countFrom(0, classes))
	case r.sahi || used[0] == 0 || !slices.Contains(s.formats, formatResults):
		return append(ways, l.names)
	case r.ultralytics && coco:
		if used[len(used)-1] > len(classes) || cocoImage.MatchString(s.images[0].Path) {
			ways = append(ways, countFrom(1, classes, cocoGaps...))
		}
		return append(ways, countFrom(1, classes))
	case r.ultralytics && l.consecutive() && (!isJSON || l.dataset != nil): // an id2label.json suggests another writer
		return append(ways, countFrom(1, classes))
	case r.ultralytics, r.rounded && r.index == nil && l.dataset != nil && l.consecutive():
		return append(ways, l.names, countFrom(1, classes))
	case isJSON || l.lines != nil || l.names[0] == "" || !l.consecutive(): // the list states the ids
		return append(ways, l.names)
	case coco:
		ways = append(ways, countFrom(1, classes, cocoGaps...))
	}
	return append(ways, l.names, countFrom(1, classes))
}

// countFrom numbers some classes in their order, and skips some numbers.
func countFrom(n int, classes []string, skipped ...int) map[int]string {
	names := map[int]string{}
	for _, class := range classes {
		for slices.Contains(skipped, n) {
			n++
		}
		names[n] = class
		n++
	}
	return names
}

// consecutive reports whether a list's numbers run from 0 or 1 without a gap.
func (l *classList) consecutive() bool {
	numbers := slices.Sorted(maps.Keys(l.names))
	return len(numbers) > 0 && numbers[0] <= 1 && numbers[len(numbers)-1]-numbers[0] == len(numbers)-1
}

// isParent reports whether a category is the supercategory of all others.
func (in *instances) isParent(name string) bool {
	for _, c := range in.Categories[1:] {
		if className(string(c.Supercategory)) != name {
			return false
		}
	}
	return len(in.Categories) > 1 && in.Categories[0].ID == "0"
}

// listsOfDetected returns the lists that may name the used classes, the most trustworthy first.
func (s *Set) listsOfDetected(file File, used []int) (lists []*classList) {
	r := s.results
	if r.index != nil && len(r.index.Categories) > 0 {
		lists = append(lists, r.index.list())
	}
	if l := s.listFor(file); l != nil {
		lists = append(lists, l.forValues(used))
	}
	for _, in := range r.instances {
		if len(in.Categories) > 0 && in != r.index {
			lists = append(lists, in.list())
		}
	}
	if lists == nil && r.Names != nil {
		lists = append(lists, listOf(r.Names))
	}
	return lists
}

func (in *instances) list() *classList {
	l := &classList{file: in.file, dataset: in, names: map[int]string{}, fault: in.unreadable}
	for _, c := range in.Categories {
		if n, err := strconv.Atoi(string(c.ID)); err == nil {
			l.names[n] = className(string(c.Name))
		}
	}
	return l
}
