package labelfile

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"pupil/internal/data/target"
)

// ErrLabel means that a file has labels for the task, but one that cannot be used.
var ErrLabel = errors.New("invalid label")

// labelError is an ErrLabel that says what is wrong.
type labelError string

func (e labelError) Error() string { return string(e) }
func (labelError) Unwrap() error   { return ErrLabel }

// invalid returns an ErrLabel about a line, which is 0 in formats that have none.
func invalid(line int, format string, args ...any) error {
	if line > 0 {
		format = fmt.Sprintf("line %d: ", line) + format
	}
	return labelError(fmt.Sprintf(format, args...))
}

// targets gives the images their tags or numbers.
func (r *reading) targets(task string) (*Table, error) {
	n := len(r.index.images)
	t := &Table{Task: task, Classes: make([]string, n), Splits: make([]string, n), Columns: r.columns}
	t.Format, t.Explicit, t.Declared, t.Guess, t.Notes = r.format, r.explicit, r.declared, r.guess, r.notes
	entries, err := r.gather(t)
	if err != nil {
		return nil, err
	}
	if target.KindOf(task).MultiLabel {
		err = r.tags(t, entries)
	} else {
		err = r.numbers(t, entries)
	}
	if err != nil {
		return nil, err
	}
	if t.count(); t.Named == 0 {
		return nil, fmt.Errorf("%w, tag or number for any image", ErrNoClass)
	}
	return t, nil
}

// gather returns the entries that are about an image, in the file's order.
func (r *reading) gather(t *Table) (all []entry, _ error) {
	boxed, labelled := 0, 0
	for e, err := range r.paired(t) {
		if err != nil {
			return nil, err
		}
		t.Splits[e.image] = cmp.Or(t.Splits[e.image], e.split)
		e.name = r.index.images[e.image] // the cells would keep their row in memory
		for i, text := range e.classes {
			e.classes[i] = strings.Clone(text)
		}
		if e.boxes {
			boxed++
		}
		if labelled += min(1, len(e.classes)); !e.skipped {
			all = append(all, e)
		}
	}
	switch {
	case boxed > 0 && !r.wholeImage, boxed > 2*labelled:
		return nil, cmp.Or(r.errBoxes, ErrBoxes)
	case boxed > 0:
		t.Notes = append(t.Notes, boxesIgnored)
	}
	return all, nil
}

func (t *Table) note(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}
