package annotation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
)

// ListNames are the usual names of the files that list classes.
var ListNames = []string{"classes.txt", "labelmap.txt", "data.yaml", "dataset.yaml", "obj.names", "dataset.json", "label_colors.txt"}

var listName = regexp.MustCompile(`(?i)^(_?classes|class_?(names|list|dict)|labels|label_?(names|map|colou?rs)|names|id2label)\.(txt|csv|json)$|\.(names|ya?ml)$|^_darknet\.labels$|^dataset\.json$`)

// IsList reports whether a file is called like a list of classes.
func IsList(name string) bool { return listName.MatchString(name) }

// unknownName is a class that stands for pixels that nobody has labelled.
var unknownName = regexp.MustCompile(`(?i)^_*(void|ignored?|unlabell?ed|unknown)_*$`)

const background = "background"

// classList is a file that names classes.
type classList struct {
	file    File
	names   map[int]string    // by number
	inOrder []string          // the names as they were first read
	lines   []string          // whole, if each begins with a number, which may be an index or a part of the name
	colours map[colour]string // empty unless it has them
	pose    int               // how many numbers of a pose follow each of YOLO's boxes
	listed  bool              // it comes with files for single images, so all its names are classes
	dataset *instances        // whose categories these are; nil: the file is only a list
	fault   error             // matters only if the list is needed
}

// listOf numbers some names.
func listOf(names []string) *classList {
	l := &classList{names: map[int]string{}}
	for i, name := range names {
		l.names[i] = className(name)
	}
	return l
}

// ordered returns the names by their numbers.
func (l *classList) ordered() (names []string) {
	for _, n := range slices.Sorted(maps.Keys(l.names)) {
		names = append(names, l.names[n])
	}
	return names
}

func (l *classList) String() string {
	if l.file.Folder == nil {
		return "the given classes"
	}
	return l.file.String()
}

// className cleans a name. A slash cannot be part of one, so that "tv/monitor" becomes "tv-monitor".
func className(name string) string {
	return charset.Compose(strings.ReplaceAll(strings.TrimSpace(name), "/", "-"))
}

// readLists reads the lists of classes among some files.
func readLists(ctx context.Context, files []File, encoding string) (lists []*classList) {
	const most, largest = 64, 1 << 20
	for _, f := range files {
		if !listName.MatchString(path.Base(f.Path)) || f.Size > largest || len(lists) == most {
			continue
		}
		l := &classList{file: f, names: map[int]string{}, colours: map[colour]string{}}
		data, err := f.read(ctx)
		if err == nil {
			err = l.decode(data, encoding)
		}
		if err != nil {
			l.fault = fmt.Errorf("%s: %w", f, err)
		}
		if l.inOrder = l.ordered(); err != nil || len(l.names) > 0 {
			lists = append(lists, l)
		}
	}
	return lists
}

// listFor returns the list that is nearest to a label file, or nil. Of equally near ones it prefers one with colours.
func (s *Set) listFor(label File) (nearest *classList) {
	best := 0
	for _, l := range s.lists {
		dir, score := path.Dir(l.file.Path), 1
		if dir == "." || strings.HasPrefix(label.Path, dir+"/") {
			score = 2 + len(dir) - strings.Count(dir, ".")
		}
		if score *= 4; l.fault == nil {
			score += 2 + min(1, len(l.colours))
		}
		if score > best {
			nearest, best = l, score
		}
	}
	return nearest
}

// decode parses a file's bytes. Only its names must be readable.
func (l *classList) decode(data []byte, encoding string) error {
	text := charset.Read(data, encoding)
	if err := l.parse(charset.Lines(text.Bytes)); err != nil || len(l.names) == 0 {
		return text.Explain(err)
	}
	return text.Check(l.ordered()...)
}

func (l *classList) parse(data []byte) error {
	switch filetype.Ending(l.file.Path) {
	case ".yaml", ".yml":
		return l.parseYAML(data)
	case ".json":
		var names any
		if json.Unmarshal(data, &names) == nil {
			if file, ok := names.(map[string]any); strings.EqualFold(path.Base(l.file.Path), "dataset.json") && ok { // nnU-Net's
				names = file["labels"]
			}
			l.take(names)
		}
		return nil
	}
	return l.parseLines(string(data))
}

// parseYAML reads YOLO's data.yaml.
func (l *classList) parseYAML(data []byte) error {
	if !regexp.MustCompile(`(?m)^names\s*:`).Match(data) {
		return nil
	}
	var file struct {
		Names yaml.Node
		Pose  []int `yaml:"kpt_shape"`
	}
	if err := yaml.Unmarshal(data, &file); err != nil {
		return err
	}
	for _, n := range file.Pose {
		l.pose = max(1, l.pose) * max(1, n)
	}
	var listed []string
	if file.Names.Decode(&listed) == nil {
		l.names = listOf(listed).names
		return nil
	}
	var numbered map[string]string
	if err := file.Names.Decode(&numbered); err != nil {
		return errors.New("names is not a list of classes")
	}
	for number, name := range numbered {
		l.take(map[string]any{number: name})
	}
	return nil
}

// take reads a list of names, or an object of names by number or of numbers by name.
func (l *classList) take(names any) {
	switch names := names.(type) {
	case []any:
		for i, name := range names {
			if name, ok := name.(string); ok {
				l.names[i] = className(name)
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(names)) {
			n, err := strconv.Atoi(key)
			if name, ok := names[key].(string); ok && err == nil {
				l.names[n] = className(name)
			} else if n, ok := names[key].(float64); ok {
				l.names[int(n)] = className(key)
			}
		}
	}
}

const rgb = `(?P<r>\d{1,3})[ ,\t]+(?P<g>\d{1,3})[ ,\t]+(?P<b>\d{1,3})`

// lineForms are the ways in which a line has more than a name: VOC's labelmap.txt, CamVid's two lists, and Roboflow's _classes.csv.
var lineForms = []*regexp.Regexp{
	regexp.MustCompile(`^(?P<name>[^:]+):` + rgb + `(:.*)?$`),
	regexp.MustCompile(`^` + rgb + `[ ,\t]+(?P<name>.+)$`),
	regexp.MustCompile(`^(?P<name>.+?)[ ,\t]+` + rgb + `$`),
	regexp.MustCompile(`^(?P<number>\d{1,5})\s*[\s,;:]\s*(?P<name>\pL.*|_.*)$`),
	regexp.MustCompile(`^(?P<name>[^:]+):::$`),
}

// spaced is a line that may be just a name, as "2 euro" is.
var spaced = regexp.MustCompile(`^\d+ \S`)

// forValues decides whether the numbers before a list's names are their indices, given the sorted values that the labels use.
func (l *classList) forValues(used []int) *classList {
	if l.lines == nil {
		return l
	}
	indices, names := slices.Sorted(maps.Keys(l.names)), slices.DeleteFunc(l.ordered(), unknownName.MatchString)
	asIndices := !slices.ContainsFunc(used, func(value int) bool { return l.names[value] == "" })
	asNames := len(used) == 0 || used[len(used)-1] < len(l.lines)
	consecutive := indices[0] <= 1 && indices[len(indices)-1] == indices[0]+len(indices)-1
	units := len(distinct(names)) < len(names) && (asNames || len(distinct(names)) == 1)
	if !units && (asIndices && (consecutive || indices[0] == 0) || !asNames) {
		return l
	}
	plain := *l
	plain.names, plain.lines = listOf(l.lines).names, nil
	return &plain
}

// parseLines reads a class from each line. All lines must have the same form, or else each is just a name.
func (l *classList) parseLines(text string) error {
	var lines []string
	for line := range strings.Lines(strings.TrimSpace(text)) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "# ") {
			lines = append(lines, line)
		}
	}
	filled := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line == "" })
	if filetype.Ending(l.file.Path) == ".csv" && len(filled) > 0 && strings.Contains(filled[0], ",") && !strings.ContainsAny(filled[0], "0123456789") {
		filled = filled[1:] // a header
	}
	for _, form := range lineForms {
		if !slices.ContainsFunc(filled, func(line string) bool { return !form.MatchString(line) }) {
			err := l.parseForm(form, filled)
			if form.SubexpIndex("number") < 0 || slices.ContainsFunc(filled, func(line string) bool { return !spaced.MatchString(line) }) {
				return err
			}
			if l.lines = filled; err != nil { // a number recurs
				l.names, l.lines = listOf(filled).names, nil
			}
			return nil
		}
	}
	switch {
	case slices.ContainsFunc(filled, lineForms[0].MatchString):
		odd := slices.IndexFunc(filled, func(line string) bool { return !lineForms[0].MatchString(line) })
		return fmt.Errorf("%.60q is not a name and a colour, as leaf:0,176,0:: is", filled[odd])
	case len(filled) < len(lines) && filetype.Ending(l.file.Path) != ".csv":
		return fmt.Errorf("line %d is empty, so the numbers of the later classes are unclear; remove it, or write a name there", slices.Index(lines, "")+1)
	}
	l.names = listOf(filled).names
	return nil
}

func (l *classList) parseForm(form *regexp.Regexp, lines []string) error {
	for i, line := range lines {
		m := form.FindStringSubmatch(line)
		number := func(group string) int {
			n, _ := strconv.Atoi(m[form.SubexpIndex(group)]) // the form has only digits there
			return n
		}
		name := className(strings.Trim(m[form.SubexpIndex("name")], `"`))
		if form.SubexpIndex("number") >= 0 {
			i = number("number")
		}
		if other, taken := l.names[i]; taken {
			return fmt.Errorf("%.40q and %.40q have the same number", other, name)
		}
		if l.names[i] = name; form.SubexpIndex("r") < 0 {
			continue
		}
		r, g, b := number("r"), number("g"), number("b")
		c := colour{uint8(r), uint8(g), uint8(b)}
		if max(r, g, b) > 255 || cmp.Or(l.colours[c], name) != name {
			return fmt.Errorf("%.40q needs a colour of its own, with values up to 255", name)
		}
		l.colours[c] = name
	}
	return nil
}

// distinct removes repeated names, and keeps the order.
func distinct(names []string) []string {
	seen := map[string]bool{"": true}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		repeated := seen[name]
		seen[name] = true
		return repeated
	})
}
