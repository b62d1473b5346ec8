package labelfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/bounded"
	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

// MaxTags limits the distinct tags of a dataset.
const MaxTags = 10_000

// ErrManyTags means that there are more than MaxTags.
var ErrManyTags = invalid(0, "it has more than %d distinct tags; keep only those that the student should learn", MaxTags)

// maxUnknown limits the pairs of an image and a tag in a file that leaves most of them open, since each pair is stored.
const maxUnknown = 20_000_000

// TagName is a text as the name of a tag; "" for a missing value, and for the words that stand for no tag.
func TagName(text string) string {
	if name := spelling.Cell(text); name != "-" && !strings.EqualFold(name, "none") {
		return name
	}
	return ""
}

// tagging is what the entries of one image say.
type tagging struct {
	yes, no, unknown []string
	line             int  // of the last entry
	seen, written    bool // it has an entry, and one with some text
}

// tags sets the targets. Entries of one image add up.
func (r *reading) tags(t *Table, entries []entry) error {
	cut, err := r.cutter(t, entries)
	if err != nil {
		return err
	}
	if err := checkFlags(entries); err != nil {
		return err
	}
	images, all, denies := make([]tagging, len(t.Classes)), map[string]bool{}, false
	for _, e := range entries {
		if slices.Equal(e.classes, []string{"?"}) {
			continue
		}
		var tags []string
		for _, text := range e.classes {
			tags = append(tags, cut(text, e.listed)...)
		}
		for _, tag := range tags {
			all[tag] = true
		}
		if len(all) > MaxTags {
			return ErrManyTags
		}
		g := &images[e.image]
		switch e.verdict {
		case yes:
			g.yes = append(g.yes, tags...)
		case no:
			g.no, denies = append(g.no, tags...), true
		default:
			g.unknown = append(g.unknown, tags...)
		}
		if !g.seen || r.columns == nil {
			g.unknown = append(g.unknown, e.unknown...)
		} else { // a tag stays unknown only if no row knows it
			open := setOf(e.unknown)
			g.unknown = slices.DeleteFunc(g.unknown, func(tag string) bool { return !open[tag] })
		}
		g.seen, g.line = true, e.line
		g.written = g.written || r.complete || r.columns != nil || r.declared || e.listed || slices.ContainsFunc(e.classes, func(text string) bool { return text != "" })
	}
	if len(all) == 0 && r.columns == nil {
		return nil
	}
	var open []string
	if denies {
		if open = slices.Collect(maps.Keys(all)); len(open)*min(len(entries), len(images)) > maxUnknown {
			return fmt.Errorf("%w: it leaves most of its %d tags unknown for most images; keep only the rows of the tags to learn", bounded.ErrTooLarge, len(open))
		}
		t.note("some rows say that a tag does not apply, so a tag without a row for an image is unknown")
	}
	parents := parentsAmong(entries, all)
	t.Blank = map[int]bool{}
	for i, g := range images {
		if g.seen && !g.written {
			t.Blank[i] = true
		}
		for _, tag := range g.yes {
			g.yes = append(g.yes, parents[tag]...)
		}
		if t.Classes[i], err = g.encode(r.index.images[i], open, len(r.columns)); err != nil {
			return err
		}
	}
	return nil
}

// checkFlags refuses a file whose rows all have a 0 or 1 for each tag in one cell. Read as tags, these would say nearly the same of every image.
func checkFlags(entries []entry) error {
	var first entry
	count := 0
	for _, e := range entries {
		flags := strings.FieldsFunc(strings.Join(e.classes, ","), func(r rune) bool { return strings.ContainsRune(",;| []()", r) })
		if len(flags) == 0 {
			continue
		}
		if count == 0 {
			first, count = e, len(flags)
		}
		if len(flags) != count || slices.ContainsFunc(flags, func(flag string) bool { return !slices.Contains([]string{"0", "1", "0.0", "1.0", "0.", "1."}, flag) }) {
			return nil
		}
	}
	if count < 2 {
		return nil
	}
	return invalid(first.line, "%s has %.40q, which is a 0 or 1 for each of %d tags without names; save the table as CSV, with a column for each tag and its name in the first row",
		first.name, strings.Join(first.classes, ","), count)
}

// parentsAmong finds the tags that are written below another tag, as animal/cat is below animal. Whatever has such a tag has its parents too.
func parentsAmong(entries []entry, tags map[string]bool) map[string][]string {
	parents, seen := map[string][]string{}, map[string]bool{}
	for _, e := range entries {
		for _, text := range e.classes {
			if seen[text] || !strings.ContainsAny(text, "/>") {
				continue
			}
			seen[text] = true
			for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(";|,\n", r) }) {
				const deepest = 8
				for at, n := 0, 0; n < deepest && strings.ContainsAny(part[at:], "/>"); n++ {
					at += strings.IndexAny(part[at:], "/>") + 1
					if tag, parent := TagName(part), TagName(part[:at-1]); tags[parent] && !slices.Contains(parents[tag], parent) {
						parents[tag] = append(parents[tag], parent)
					}
				}
			}
		}
	}
	return parents
}

// encode returns an image's target. The tags in open are unknown unless a row decides them.
func (g tagging) encode(image string, open []string, columns int) (string, error) {
	decided := setOf(g.yes)
	if i := slices.IndexFunc(g.no, func(tag string) bool { return decided[tag] }); i >= 0 {
		return "", invalid(g.line, "one row gives %s the tag %.40q, and another denies it; remove one of them", image, g.no[i])
	}
	if !g.seen || len(g.yes)+len(g.no) == 0 && len(g.unknown) >= max(1, columns) {
		return "", nil
	}
	maps.Copy(decided, setOf(g.no))
	unknown := slices.DeleteFunc(slices.Concat(g.unknown, open), func(tag string) bool { return decided[tag] })
	return target.Tagging{Yes: g.yes, Unknown: unknown}.Encode(), nil
}

func setOf(names []string) map[string]bool {
	set := map[string]bool{}
	for _, name := range names {
		set[name] = true
	}
	return set
}

// cutter finds what separates the tags in the file's cells, and returns a function that cuts a cell there.
func (r *reading) cutter(t *Table, entries []entry) (func(text string, listed bool) []string, error) {
	cells := map[string][]string{}
	for _, e := range entries {
		for _, text := range e.classes {
			if !e.listed && !r.declared {
				cells[text] = nil
			}
		}
	}
	texts := slices.DeleteFunc(slices.Sorted(maps.Keys(cells)), func(text string) bool { return text == "" })
	marks := separators(texts, r.column)
	alone, commas := map[string]bool{}, 0
	for text := range cells {
		cells[text] = cutAt(text, marks)
		for _, tag := range cells[text] {
			alone[tag] = true
		}
	}
	for text, tags := range cells { // among semicolons, a comma may be a slip or part of a name
		cells[text] = nil
		for _, tag := range tags {
			parts := []string{tag}
			if strings.Contains(tag, ",") {
				if parts = cutAt(tag, ","); slices.ContainsFunc(parts, func(part string) bool { return !alone[part] }) {
					parts, commas = []string{tag}, commas+1
				}
			}
			cells[text] = append(cells[text], parts...)
		}
	}
	if commas > 0 {
		t.note("commas are read as part of a tag's name in %s, since others separate tags with ; or |", plural.Count(commas, "cell"))
	}
	if i := slices.IndexFunc(texts, func(text string) bool { return len(cells[text]) > 1 }); i >= 0 && marks == spaces {
		t.note("spaces are read as separating tags, as in %.80q; if a tag has several words, separate the tags with ;", texts[i])
	}
	names := map[string][]string{}
	return func(text string, listed bool) []string {
		if !listed && !r.declared {
			return cells[text]
		}
		if _, known := names[text]; !known {
			names[text] = slices.DeleteFunc([]string{spelling.Cell(text)}, func(name string) bool { return name == "" })
		}
		return names[text]
	}, checkKinds(entries, cells)
}

const spaces = " +&"

// separators returns the characters between the tags in some distinct cells.
func separators(cells []string, column string) string {
	for _, marks := range []string{";|\n", ","} {
		if slices.ContainsFunc(cells, func(text string) bool { return strings.ContainsAny(text, marks) }) {
			return marks
		}
	}
	if len(combinations(cells, column)) > 0 {
		return spaces
	}
	return ""
}

// cutAt returns the tags in a cell, without the brackets and quotes of a list that is not JSON.
func cutAt(text, marks string) (tags []string) {
	quotes := ""
	if n := len(text); n > 1 && slices.Contains([]string{"[]", "{}", "()"}, text[:1]+text[n-1:]) && !strings.ContainsAny(text[1:], "[{(") {
		text, quotes = text[1:n-1], `'"`
	}
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(marks, r) }) {
		if tag := TagName(strings.Trim(part, quotes+" ")); tag != "" {
			tags = append(tags, tag)
		}
	}
	return tags
}

// checkKinds refuses a file in which some rows have words and others a number. A number that also occurs next to other tags is a tag.
func checkKinds(entries []entry, cells map[string][]string) error {
	beside, word := map[string]bool{}, ""
	for text, tags := range cells {
		if _, numeric := spelling.Number(text); numeric {
			continue
		}
		for _, tag := range tags {
			beside[tag] = true
			if _, numeric := spelling.Number(tag); !numeric && tag != "?" {
				word = max(word, tag)
			}
		}
	}
	for _, e := range entries {
		if word == "" || e.listed || len(e.classes) != 1 || cells[e.classes[0]] == nil {
			continue
		}
		if _, numeric := spelling.Number(e.classes[0]); numeric && !beside[e.classes[0]] {
			return invalid(e.line, `%s has the number %.40s, but other rows have tags such as %.40q; give each task its own column, or write ["%[2]s"] if it is a tag`,
				e.name, e.classes[0], word)
		}
	}
	return nil
}
