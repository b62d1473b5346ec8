package labelfile

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/data/classname"
	"pupil/internal/data/parquet"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

// Columns selects a table's columns, by header or by position from 1. An empty field is detected.
type Columns struct {
	Image, Label string

	Encoding string // a WHATWG name such as windows-1250; "": UTF-8

	Task string // target.Tags or target.Number; "": classes. For tags, Label may list several columns with commas.

	groups *groupColumn // is read in place of the labels; nil: these are
	text   charset.Text // that is being read; zero for a format that is not text
}

// Table is what a file says about images. Its slices are indexed by the images' numbers.
type Table struct {
	Task     string           // as in Columns
	Classes  []string         // "" for an image that has none, or several; with a Task, the encoded targets
	Columns  []string         // the tags, if each has a column
	Splits   []string         // one of package splitname, the name of another split, or ""
	Tags     map[int][]string // of the few images that have several classes
	Blank    map[int]bool     // the images whose rows have no text where their tags would be
	Named    int              // images that have one class
	Missing  int              // entries that name no image
	Format   string           // the tool that wrote it, or the column of the classes, for people
	Explicit bool             // the format or the header says that these are classes
	Declared bool             // they were picked from a list, not typed
	Guess    bool             // the header suggests that a model chose them
	Notes    []string         // what the file has besides, for people

	Predicted bool // they are a model's answers, even if the user has named their column

	Aliases []classname.Alias
}

// ErrUnrelated means that a file names none of the images.
var ErrUnrelated = errors.New("it names none of the images")

// ErrNoTable means that a file is empty, binary or broken.
var ErrNoTable = errors.New("it is not a table")

// ErrNoClass means that a file names images, but labels none.
var ErrNoClass = errors.New("it has no class")

// ErrAmbiguous means that a name in a file fits several images.
var ErrAmbiguous = errors.New("several images have that name: include their folders")

// entry is what a file says about one image.
type entry struct {
	name    string
	classes []string
	split   string
	subset  string // the folder that its name is in
	boxes   bool
	image   int // set by reading.paired

	// For tags and numbers:
	line    int      // 0 in formats that have none
	listed  bool     // classes are single tags, not cells to be cut
	verdict verdict  // whether they apply
	unknown []string // tags
	skipped bool     // nobody has looked at the image
	surplus string   // a cell that has no header
}

// reading is a file whose format is known.
type reading struct {
	entries  iter.Seq2[entry, error]
	index    *Index
	format   string
	column   string   // the header of the classes, as Fold has it
	groups   []string // the columns of GroupColumns, or that of ReadGroups
	answers  string   // the column that has a model's, if pupil predict has written the file
	explicit bool
	declared bool
	guess    bool
	complete bool // every image that it names has been looked at
	notes    []string

	text       charset.Text
	unreadable error // about the first cell that is used, and is not in the text's encoding

	wholeImage bool  // the classes are those of images, even where there are boxes
	errBoxes   error // replaces ErrBoxes; may be nil

	columns    []string // the tags, if each has a column
	semicolons bool     // they separate the cells, as is usual where the comma is decimal
}

// Read reads a label file. With a charset.ErrEncoding it may still return the table, which shows what the file is about, but has garbled names.
func Read(data []byte, images *Index, c Columns) (*Table, error) {
	r, err := recognise(data, images, c)
	if err != nil {
		return nil, err
	}
	t, err := r.table(c.Task)
	if err != nil {
		if errors.Is(err, ErrUnrelated) {
			err = cmp.Or(r.unreadable, err)
		}
		return nil, r.text.Explain(err)
	}
	t.Predicted = r.guess || guessName.MatchString(r.format) || r.answers != "" && r.column == r.answers
	if strings.HasPrefix(r.format, LabelStudio) {
		t.Aliases = classname.Aliases(data)
	}
	return t, cmp.Or(r.unreadable, r.text.Check(r.columns...))
}

// recognise identifies a file's format by its content.
func recognise(data []byte, images *Index, c Columns) (r *reading, err error) {
	switch {
	case parquet.Is(data):
		return readParquet(data, images, c)
	case isWorkbook(data):
		return readWorkbook(data, images, c)
	case opening(data) != nil:
		c.text = charset.Read(data, c.Encoding)
	default:
		if c.text, err = decodeText(data, c.Encoding); err != nil {
			return nil, err
		}
	}
	if r, err = readText(c.text.Bytes, images, c); err != nil {
		return nil, c.text.Explain(err)
	}
	r.text = c.text
	return r, nil
}

// readText is recognise for JSON, XML or a table in UTF-8.
func readText(text []byte, images *Index, c Columns) (r *reading, err error) {
	if values := documents(text); values != nil {
		return readDocuments(values, images, c)
	}
	line := new(int)
	rows, err := parse(text, line)
	if err != nil {
		return nil, err
	}
	if values := viaDocuments(rows); values != nil {
		if c.Label == "file_attributes" { // the column of all fields
			c.Label = ""
		}
		r, err = readDocuments(values, images, c)
	} else if r, err = readSheet(aligned(rows), line, images, c); err == nil {
		r.semicolons = delimiter(text) == ';'
	}
	return r, err
}

// table gives the images their labels.
func (r *reading) table(task string) (*Table, error) {
	if !target.KindOf(task).ByClass {
		return r.targets(task)
	}
	n := len(r.index.images)
	t := &Table{Classes: make([]string, n), Splits: make([]string, n), Tags: map[int][]string{}, Format: r.format, Explicit: r.explicit}
	t.Declared, t.Guess, t.Notes = r.declared, r.guess, r.notes
	found, boxed := "", map[int]bool{}
	for e, err := range r.paired(t) {
		if err != nil {
			return nil, err
		}
		i := e.image
		t.Splits[i], found = cmp.Or(t.Splits[i], e.split), e.name
		if e.boxes {
			boxed[i] = true
		}
		for _, class := range e.classes {
			t.add(i, spelling.Cell(class))
		}
	}
	t.count()
	switch {
	case len(boxed) > 0 && !r.wholeImage, len(boxed) > 2*(t.Named+len(t.Tags)):
		return nil, cmp.Or(r.errBoxes, ErrBoxes)
	case t.Named == 0 && len(t.Tags) == 0:
		return nil, fmt.Errorf("%w for %q or any other image", ErrNoClass, found)
	}
	if err := t.checkTask(r.column, r.index.images); err != nil {
		return nil, err
	}
	if len(boxed) > 0 {
		t.Notes = append(t.Notes, boxesIgnored)
	}
	return t, nil
}

// add gives image i a class, or one more.
func (t *Table) add(i int, class string) {
	const most = 8 // tags that are kept for a message
	switch tags := t.Tags[i]; {
	case class == "" || class == t.Classes[i] || slices.Contains(tags, class) || len(tags) == most:
	case tags != nil:
		t.Tags[i] = append(tags, class)
	case t.Classes[i] != "":
		t.Tags[i], t.Classes[i] = []string{t.Classes[i], class}, ""
	default:
		t.Classes[i] = class
	}
}

func (t *Table) count() {
	t.Named = 0
	for _, class := range t.Classes {
		if class != "" {
			t.Named++
		}
	}
}

// Distinct returns the classes, sorted.
func (t *Table) Distinct() []string {
	all := slices.Compact(slices.Sorted(slices.Values(t.Classes)))
	return slices.DeleteFunc(all, func(class string) bool { return class == "" })
}
