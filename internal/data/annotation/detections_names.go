package annotation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"pupil/augment/filetype"
)

// nameDetected returns the names of the numbered classes of some results, and notes where these come from, or why there are none. A list of names may belong
// to another model, so it counts only if it has every number, or lists the images too.
func (s *Set) nameDetected(file File, out *Detections) map[int]string {
	used := slices.Sorted(maps.Keys(s.results.numbers))
	if len(used) == 0 {
		return nil
	}
	if in := s.results.index; in != nil && len(in.Categories) > 0 {
		out.Format += ", with the images and classes of " + in.file.String()
		return in.list().names
	}
	out.Unnamed = "no file names the classes"
	for _, l := range s.listsOfDetected(file, used) {
		fits := func(first int) bool {
			return !slices.ContainsFunc(used, func(n int) bool { return l.names[n-first] == "" })
		}
		// Versions of Ultralytics differ in whether the first name of a list has the category_id 0 or 1.
		fromOne := slices.Contains(s.formats, formatResults) && filetype.Ending(l.file.Path) != ".json" && l.lines == nil && l.names[0] != "" && fits(1)
		switch {
		case l.fault != nil:
			out.Unnamed = l.fault.Error()
		case fits(0) && fromOne:
			out.Unnamed = fmt.Sprintf("it is unclear whether the first name in %s has the category_id 0 or 1", l)
		case !fits(0) && !fromOne:
			out.Unnamed = fmt.Sprintf("the numbers go from %d to %d, and some have no name in %s", used[0], used[len(used)-1], l)
		default:
			names := map[int]string{}
			for _, n := range used {
				if names[n] = l.names[n]; fromOne {
					names[n] = l.names[n-1]
				}
			}
			out.Format, out.Unnamed = fmt.Sprintf("%s, named by %s (%d is %.80q)", out.Format, l, used[0], names[used[0]]), ""
			return names
		}
	}
	return nil
}

// listsOfDetected returns the lists that may name the used classes, the most trustworthy first.
func (s *Set) listsOfDetected(file File, used []int) (lists []*classList) {
	r := s.results
	if l := s.listFor(file); l != nil {
		lists = append(lists, l.forValues(used))
	}
	for _, in := range r.instances {
		if len(in.Categories) > 0 {
			lists = append(lists, in.list())
		}
	}
	if lists == nil && r.Names != nil {
		lists = append(lists, listOf(r.Names))
	}
	return lists
}

func (in *instances) list() *classList {
	l := &classList{file: in.file, names: map[int]string{}}
	for _, c := range in.Categories {
		if n, err := strconv.Atoi(string(c.ID)); err == nil {
			l.names[n] = className(string(c.Name))
		}
	}
	return l
}
