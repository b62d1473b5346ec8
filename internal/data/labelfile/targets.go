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
	t.Format, t.Explicit, t.Declared, t.Guess, t.Notes, t.Encoding = r.format, r.explicit, r.declared, r.guess, r.notes, r.encoding
	entries, err := r.gather(t)
	if err != nil {
		return nil, err
	}
	if task == target.Tags {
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

// gather returns the entries that name an image best, in the file's order.
func (r *reading) gather(t *Table) ([]entry, error) {
	var all []entry
	matched, first := make([]int, len(t.Classes)), ""
	for e, err := range r.entries {
		if err != nil {
			return nil, err
		}
		first = cmp.Or(first, e.name)
		switch e.image, e.matched = r.index.match(e.name, e.split); {
		case e.image == several:
			return nil, fmt.Errorf("it names %q, but %w", e.name, ErrAmbiguous)
		case e.image < 0:
			t.Missing++
			continue
		case e.matched > matched[e.image]:
			matched[e.image], t.Splits[e.image] = e.matched, e.split
		}
		e.name = r.index.images[e.image] // the cells would keep their row in memory
		for i, text := range e.classes {
			e.classes[i] = strings.Clone(text)
		}
		all = append(all, e)
	}
	if all == nil {
		return nil, r.index.unrelated(first)
	}
	best, boxed, labelled := all[:0], 0, 0
	for _, e := range all {
		if e.matched < matched[e.image] {
			t.Missing++
			continue
		}
		if e.boxes {
			boxed++
		}
		labelled += min(1, len(e.classes))
		if !e.skipped {
			best = append(best, e)
		}
	}
	switch {
	case boxed > 0 && !r.wholeImage, boxed > 2*labelled:
		return nil, cmp.Or(r.errBoxes, ErrBoxes)
	case boxed > 0:
		t.Notes = append(t.Notes, boxesIgnored)
	}
	return best, nil
}

func (t *Table) note(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}
