package labelfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/data/spelling"
)

var numberedName = regexp.MustCompile(`^(\d+)\s*[\s,;:]\s*"?(.*?)"?$`)

// Rename replaces classes that are numbers by their names from a file: one on each line, "3 cat" on each line, or a JSON list or object. It
// reports whether the file names all of them.
func (t *Table) Rename(data []byte) bool {
	names := map[string]string{}
	listed := listedNames(data, names)
	classes, from := t.Distinct(), 0
	if !slices.Contains(classes, "0") && slices.Contains(classes, strconv.Itoa(len(listed))) {
		from = 1
	}
	usable := func() bool {
		seen := map[string]bool{"": true}
		for _, class := range classes {
			if names[class] = spelling.Cell(names[class]); seen[names[class]] {
				return false
			}
			seen[names[class]] = true
		}
		return true
	}
	if len(names) == 0 || len(names) < len(listed)-1 || !usable() { // one line may be a header, and "2 euro" may be a name
		clear(names)
		for i, name := range listed {
			names[strconv.Itoa(from+i)] = name
		}
	}
	if !usable() {
		return false
	}
	names[""] = ""
	for i, class := range t.Classes {
		t.Classes[i] = names[class]
	}
	return true
}

// listedNames returns the names in a file in their order, and adds those that come with a number to numbered.
func listedNames(data []byte, numbered map[string]string) (listed []string) {
	all := documents(data)
	if all == nil {
		for line := range strings.Lines(string(charset.Lines(data))) {
			if line = strings.TrimSpace(line); line != "" {
				listed = append(listed, line)
			}
			if m := numberedName.FindStringSubmatch(line); m != nil {
				numbered[m[1]] = m[2]
			}
		}
		return listed
	}
	for v := range all {
		listed = append(listed, texts(v, ".")...)
		object, _ := v.(map[string]any)
		for name, value := range object {
			text, _ := scalar(value)
			if _, err := strconv.Atoi(name); err != nil {
				name, text = text, name
			}
			numbered[name] = max(numbered[name], text) // in any order of the map
		}
	}
	return listed
}
