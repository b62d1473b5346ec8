package source

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"pupil/internal/base/charset"
	"pupil/internal/data/spelling"
)

// The members of a WebDataset sample differ only in their extensions: 0.jpg, 0.cls, 0.seg.png. Unlike WebDataset, we allow dots in names, so
// 2024.05.01-a.jpg and 2024.05.01-b.jpg are two samples.

// classEndings are those of members that hold a class, the most likely first.
var classEndings = []string{".cls", ".cls.txt", ".class", ".json", ".txt"}

// certain is the number of classEndings that always hold a class.
const certain = 3

// maxMember is how much of a member is looked at for a class.
const maxMember = 1 << 16

// classEnding returns the index of a member's extension in classEndings, and its name without the extension.
func classEnding(name string) (place int, stem string, ok bool) {
	lower := strings.ToLower(name)
	for _, i := range []int{1, 0, 2, 3, 4} { // .cls.txt before .txt
		if strings.HasSuffix(lower, classEndings[i]) {
			return i, name[:len(name)-len(classEndings[i])], true
		}
	}
	return 0, "", false
}

// members holds the classes found in a tar file, by extension and stem.
type members struct {
	classes [5]map[string]string
	seen    [5]int // files with these endings
}

// add records a member's class, if it has one.
func (m *members) add(place int, stem string, content []byte) {
	m.seen[place]++
	text := strings.TrimSpace(string(charset.Unmark(content)))
	if place == 3 {
		text = charset.Unescape(jsonClass(string(charset.Lines(content)))) // It is decoded with the others.
	}
	if place >= certain && (text == "" || len(text) > 100 || strings.ContainsFunc(text, unicode.IsControl)) {
		return // a caption, coordinates
	}
	if m.classes[place] == nil {
		m.classes[place] = map[string]string{}
	}
	m.classes[place][stem] = text
}

// jsonClass is the class that a JSON object names, "" for none.
func jsonClass(text string) string {
	var fields map[string]any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if d.Decode(&fields) != nil {
		return ""
	}
	for _, key := range []string{"cls", "class", "label", "class_name", "label_name", "class_id", "category", "target"} {
		switch v := fields[key].(type) {
		case string:
			return v
		case json.Number:
			if _, err := strconv.Atoi(v.String()); err == nil {
				return v.String()
			}
		}
	}
	return ""
}

// assign gives each image its sidecar's class. It drops masks and thumbnails, whose names extend another image's, and others counts them by suffix.
func (m *members) assign(records []record, others map[string]int) []record {
	inFolders := slices.ContainsFunc(records, func(r record) bool { return strings.Contains(r.name, "/") })
	place := slices.IndexFunc(m.classes[:], func(classes map[string]string) bool { return len(classes) > 0 })
	if place >= certain && (inFolders || !repeated(m.classes[place])) {
		place = -1
	}
	for i, n := range m.seen {
		if n > 0 && i != place {
			others[classEndings[i]] += n
		}
	}
	if place < 0 {
		return records
	}
	classes := m.classes[place]
	longer := map[string]string{} // classes of 0.label.cls, by 0
	for stem, class := range classes {
		for cut := range cuts(stem) {
			longer[cut] = class
		}
	}
	images := map[string]bool{}
	for _, r := range records {
		images[withoutEnding(r.name)] = true
	}
	var out []record
	for _, r := range records {
		stem := withoutEnding(r.name)
		r.class, r.classed = classes[stem]
		if !r.classed {
			r.class, r.classed = longer[stem]
		}
		part := ""
		for cut := range cuts(stem) {
			if r.classed {
				break
			}
			if images[cut] {
				part = strings.ToLower(r.name[len(cut):])
				break
			}
			r.class, r.classed = classes[cut]
		}
		if part != "" {
			others[part]++
			continue
		}
		out = append(out, r)
	}
	return out
}

// withoutEnding is a name up to the last dot of its last element.
func withoutEnding(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }

// cuts returns a name's prefixes that end at a dot in its last element, the longest first.
func cuts(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for {
			shorter := withoutEnding(name)
			if shorter == name || strings.HasSuffix(shorter, "/") || shorter == "" || !yield(shorter) {
				return
			}
			name = shorter
		}
	}
}

// repeated distinguishes classes from captions, which are all different.
func repeated(classes map[string]string) bool {
	return 2*len(slices.Compact(slices.Sorted(maps.Values(classes)))) <= len(classes)
}

// classify gives each record the label that its .cls names: a number, or, when not all are numbers, a name.
func classify(records []record, labels []int, classes []string) ([]string, error) {
	allNumbers := true
	largest := -1
	for i, r := range records {
		if !r.classed {
			return nil, fmt.Errorf("%s: %s has no .cls file, but other images do", r.tar, r.name)
		}
		n, err := strconv.Atoi(r.class)
		const most = 1 << 20
		if allNumbers = allNumbers && err == nil && n >= 0 && n < most; allNumbers {
			labels[i], largest = n, max(largest, n)
		}
	}
	if allNumbers {
		if len(classes) == 0 {
			classes = numberedClasses(largest + 1)
		}
		return classes, nil
	}
	if len(classes) == 0 {
		for _, r := range records {
			classes = append(classes, spelling.Class(r.class))
		}
		slices.Sort(classes)
		classes = slices.Compact(classes)
	}
	number := spelling.Labels(classes)
	for i, r := range records {
		label, ok := number[spelling.Class(r.class)]
		if !ok {
			return nil, fmt.Errorf("%s: the class %q of %s is not one of the %d given classes", r.tar, r.class, r.name, len(classes))
		}
		labels[i] = label
	}
	return classes, nil
}
