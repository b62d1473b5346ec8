package labelfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
)

// ErrTask means that the labels are for a task other than classification.
var ErrTask = errors.New("not one class per image")

// ErrBoxes is the ErrTask of object detection and segmentation.
var ErrBoxes = fmt.Errorf("it has boxes or outlines of objects, %w; %s", wholeImages{}, BoxFormats)

// BoxFormats says what to do with boxes or outlines that cannot be read.
const BoxFormats = "--task boxes and --task masks read YOLO, COCO, Pascal VOC, LabelMe, CVAT's XML, Label Studio's JSON, tables of boxes and masks as images"

// wholeImages is ErrTask in other words.
type wholeImages struct{}

func (wholeImages) Error() string { return "not labels of whole images" }
func (wholeImages) Unwrap() error { return ErrTask }

// otherTask is the ErrTask of labels that another task learns.
func otherTask(task, has string) error {
	return &target.OtherError{Task: task, Err: fmt.Errorf("%s, %w; `pupil init` learns them with --task %s", has, ErrTask, task)}
}

const boxesIgnored = "its boxes or outlines are ignored, and each class applies to the whole image"

// inCell reads a cell that may hold a list, as JSON or Python writes one, or Label Studio's {"choices": [...]}.
func inCell(text string) (classes []string, boxes bool) {
	if !strings.HasPrefix(text, "[") && !strings.HasPrefix(text, "{") {
		return []string{text}, false
	}
	v, ok := decodeJSON(text)
	if !ok {
		if v, ok = decodeJSON(strings.ReplaceAll(text, "'", `"`)); !ok {
			return []string{text}, false
		}
	}
	return inList(v)
}

func inList(v any) (classes []string, boxes bool) {
	return texts(v, ". choices taxonomy label name"), has(v, "x points rle bbox topX xmin coordinates")
}

// checkTask rejects a table that holds tags, measurements or splits instead of classes. If only a few images have several tags, they just lose their
// label.
func (t *Table) checkTask(column string, images []string) error {
	classes := t.Distinct()
	if t.Declared {
		classes = nil // they are classes, whatever their names look like
	}
	if t.measures(classes, column) {
		return otherTask(target.Number, fmt.Sprintf("it has numbers to predict, such as %s and %s", classes[0], classes[len(classes)-1]))
	}
	if len(classes) > 0 && !slices.ContainsFunc(classes, func(c string) bool { return splitname.Word(c) == "" }) {
		return fmt.Errorf("it has splits (%s), but no classes", strings.Join(classes, ", "))
	}
	example, tags := "", combinations(classes, column)
	for i, class := range t.Classes {
		if parts := tags[class]; parts != nil {
			t.Tags[i], t.Classes[i] = parts, ""
			if example == "" {
				example = fmt.Sprintf("%s has %.80q", images[i], class)
			}
		}
	}
	t.count()
	if 9*len(t.Tags) <= t.Named {
		t.hint(classes, column, images)
		return nil
	}
	if example == "" {
		i := slices.Min(slices.Collect(maps.Keys(t.Tags)))
		example = fmt.Sprintf("%s has %s", images[i], Quoted(t.Tags[i]))
	}
	return otherTask(target.Tags, fmt.Sprintf("it gives %s several tags (%s)", plural.Count(len(t.Tags), "image"), example))
}

// grades are headers of columns whose numbers have an order.
var grades = regexp.MustCompile(`severity|grade|level|stage|rating|rank|degree|quality|ripeness|percent`)

// hint notes another task that labels which are read as classes may be meant for.
func (t *Table) hint(classes []string, column string, images []string) {
	if n := len(t.Tags); n > 0 {
		t.note("%s %s several labels, such as %s; to learn all of them, use --task tags", plural.Count(n, "image"), plural.Word(n, "has", "have"),
			images[slices.Min(slices.Collect(maps.Keys(t.Tags)))])
	}
	if len(classes) < 3 || slices.ContainsFunc(classes, func(class string) bool { return !isQuantity(class) }) {
		return
	}
	if quantities.MatchString(column) || grades.MatchString(column) || strings.ContainsAny(strings.Join(classes, ""), ".,%") {
		t.note("its numbers are read as classes, which have no order; to learn them as a quantity, use --task number")
	}
}

// Quoted lists the tags of an image in messages.
func Quoted(tags []string) string {
	quoted := make([]string, len(tags))
	for i, tag := range tags {
		quoted[i] = fmt.Sprintf("%.40q", tag)
	}
	return strings.Join(quoted, " and ")
}

// quantities are headers of columns that measure something.
var quantities = regexp.MustCompile(`^(bone)?age|price|score|weight|height|length|count$|angle|value|year|temperature|yield|area|distance|pawpularity`)

// measures reports whether classes are a quantity. Numbers that name classes or identities recur, or follow each other.
func (t *Table) measures(classes []string, column string) bool {
	var values []float64
	fractions := false
	for _, class := range classes {
		if x, ok := spelling.Number(class); ok {
			values, fractions = append(values, x), fractions || x != float64(int64(x))
		}
	}
	if len(values) < 3 || 10*len(values) < 9*len(classes) {
		return false
	}
	rare := 2*len(classes) > t.Named
	switch {
	case fractions:
		return rare || len(values) > 10
	case quantities.MatchString(column):
		return len(values) > 10 || rare
	}
	sparse := slices.Max(values)-slices.Min(values) > 2*float64(len(values))
	return rare && sparse && len(values) > 8 && !strings.HasSuffix(column, "id") && (column == "target" || column != "" && !t.Explicit)
}

// combinations finds the classes that are several tags in one cell, and returns these tags. Spaces and commas are also in ordinary names,
// so "orange juice" is one class among many, even if "orange" and "juice" are others.
func combinations(classes []string, column string) map[string][]string {
	const most = 32 // words of a class that is looked at
	parts, sets := map[string][]string{}, map[string]int{}
	for _, class := range classes {
		words := strings.FieldsFunc(class, func(r rune) bool { return strings.ContainsRune(" ,;|+&", r) })
		if len(words) <= most {
			parts[class] = words
			sets[set(words)]++
		}
	}
	listed := slices.Contains([]string{"labels", "tags", "classes", "categories", "findinglabels"}, column)
	certain, likely := map[string][]string{}, map[string][]string{}
	for class, words := range parts {
		all := func(test func(string) bool) bool {
			return !slices.ContainsFunc(words, func(w string) bool { return !test(w) })
		}
		switch phrases := phrases(class); {
		case len(words) < 2:
		case strings.ContainsAny(class, "|;"):
			certain[class] = phrases
		case strings.Contains(class, " ") && all(func(w string) bool { _, err := strconv.Atoi(w); return err == nil }):
			certain[class] = words
		case len(phrases) > 1 && slices.ContainsFunc(phrases, func(p string) bool { return parts[p] != nil }):
			likely[class] = phrases
		case all(func(w string) bool { return sets[w] > 0 }), sets[set(words)] > 1, listed && extends(words, sets):
			likely[class] = words
		}
	}
	if len(certain) > 0 || 5*len(likely) >= len(classes) || listed && len(likely) > 1 {
		maps.Copy(certain, likely)
	}
	return certain
}

// phrases cuts a cell at its punctuation.
func phrases(class string) (all []string) {
	for p := range strings.FieldsFuncSeq(class, func(r rune) bool { return strings.ContainsRune(",;|", r) }) {
		all = append(all, strings.TrimSpace(p))
	}
	return all
}

// set returns a key for some words that ignores their order.
func set(words []string) string { return strings.Join(slices.Sorted(slices.Values(words)), " ") }

// extends reports whether words are another class plus one word that occurs elsewhere as a tag, rather than as a qualifier of that class.
func extends(words []string, sets map[string]int) bool {
	for i := range words {
		if len(words) > 2 && sets[set(slices.Delete(slices.Clone(words), i, i+1))] > 0 {
			return true
		}
	}
	return false
}

// yoloLine is a class and a box or polygon, in fractions of the image's size.
var yoloLine = regexp.MustCompile(`^\s*\d+(\.0)?([ \t]+-?[01]?(\.\d+)?(e-\d+)?){4,}\s*$`)

// HasBoxes reports whether the file that comes with one image has boxes, as those of YOLO, Pascal VOC, LabelMe and Supervisely do.
func HasBoxes(data []byte) bool {
	if values := documents(data); values != nil {
		for v, err := range values {
			return err == nil && has(v, "object.bndbox object.polygon shapes.points objects.points annotations.bounding_box")
		}
	}
	line, _, _ := strings.Cut(strings.TrimSpace(string(charset.Lines(data))), "\n")
	return len(strings.Fields(line)) >= 5 && yoloLine.MatchString(line)
}
