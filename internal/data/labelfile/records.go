package labelfile

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/bounded"
	"pupil/internal/data/parquet"
	"pupil/internal/data/target"
)

// Builder makes a table of records, whose keys become its columns. It keeps them as CSV, which takes little memory.
type Builder struct {
	Declared []string // the columns that are known to have the classes of whole images

	header  []string
	columns map[string]int
	row     []string
	body    bytes.Buffer
	writer  *csv.Writer
}

// Set puts a cell into the current row.
func (b *Builder) Set(column, text string) {
	if b.columns == nil {
		b.columns = map[string]int{}
	}
	i, ok := b.columns[column]
	if !ok {
		i, b.columns[column], b.header = len(b.header), len(b.header), append(b.header, column)
	}
	b.row = append(b.row, make([]string, max(0, i+1-len(b.row)))...)
	b.row[i] = fmt.Sprintf("%.4096s", text) // no name or class is longer
}

// End ends the current row.
func (b *Builder) End() error {
	if b.writer == nil {
		b.writer = csv.NewWriter(&b.body)
	}
	before := b.body.Len()
	err := b.writer.Write(b.row)
	b.writer.Flush()
	b.row = b.row[:0]
	if b.body.Len()-before > maxRow {
		return fmt.Errorf("%w: a record has more than %d MB; keep only the images and their classes", bounded.ErrTooLarge, maxRow>>20)
	}
	if b.body.Len() > MaxBytes {
		return fmt.Errorf("%w: as a table it has more than %d MB; keep only the images and their classes", bounded.ErrTooLarge, MaxBytes>>20)
	}
	return err
}

func (b *Builder) rows() rows {
	return func(yield func([]string) bool) {
		if len(b.header) > 0 && yield(b.header) {
			_ = split(b.body.Bytes(), ',', new(int), yield) // it is well-formed
		}
	}
}

// Read reads the labels from the table. See the function Read.
func (b *Builder) Read(images *Index, c Columns) (*Table, error) {
	r, err := b.reading(images, c)
	if err != nil {
		return nil, err
	}
	return r.table(c.Task)
}

func (b *Builder) reading(images *Index, c Columns) (r *reading, err error) {
	var notes []string
	if c.Label == "" && !target.KindOf(c.Task).Numeric {
		declared := fields{}
		for _, column := range b.Declared {
			if !slices.Contains(splitNames, Fold(column)) {
				declared.add(answer{field: column})
			}
		}
		if len(declared) > 0 && slices.Contains(b.header, labelField) { // its name says as much as the others' type
			declared.add(answer{field: labelField})
		}
		if c.Label, notes, err = declared.choose(); err != nil {
			return nil, err
		}
	}
	if r, err = readSheet(b.rows(), new(int), images, c); err != nil {
		return nil, err
	}
	r.notes, r.declared = append(notes, r.notes...), slices.Contains(b.Declared, c.Label)
	return r, nil
}

// add sets the cells of a value. The keys of nested objects are joined by dots, and a list stays JSON.
func (b *Builder) add(column string, v any) {
	const longest = 200 // of a column's name
	if object, ok := v.(map[string]any); ok && object["choices"] == nil && len(column) < longest {
		if column != "" {
			column += "."
		}
		for _, name := range slices.Sorted(maps.Keys(object)) {
			b.add(column+name, object[name])
		}
		return
	}
	text, ok := scalar(v)
	if _, boxes := inList(v); boxes {
		column += ".bbox"
	} else if !ok && v != nil {
		encoded, _ := json.Marshal(v) // it came from JSON
		text = string(encoded)
	}
	b.Set(column, text)
}

// record adds a row: an object, or a list of cells.
func (b *Builder) record(v any) error {
	if cells, ok := v.([]any); ok {
		for i, c := range cells {
			b.add(fmt.Sprintf("column%d", i+1), c)
		}
	} else {
		b.add("", v)
	}
	return b.End()
}

// tabulate makes a table of JSON that no known tool wrote. If it is one object, its keys may be images, classes or splits.
func tabulate(all values, single bool, images *Index) (rows, error) {
	var b Builder
	for document, err := range all {
		if object, ok := document.(map[string]any); err == nil && ok && single && !isRecord(object, images) {
			err = b.members(object, images)
		} else if err == nil {
			err = b.record(document)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.rows(), nil
}

// isRecord reports whether an object is about one image, which one of its values names, as {"file": "1.jpg", "label": "cat"} is.
func isRecord(object map[string]any, images *Index) bool {
	files, found := 0, false
	for key, v := range object {
		if images.has(key) {
			return false
		} else if text, _ := scalar(v); isImage(text) {
			files, found = files+1, images.has(text)
		}
	}
	return len(object) > 1 && files == 1 && found
}

// members adds the rows of {"1.jpg": "cat"}, {"1.jpg": {"label": "cat"}}, {"cat": ["1.jpg"]} and {"train": [RECORD, ...]}.
func (b *Builder) members(object map[string]any, images *Index) error {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		list, isList := object[name].([]any)
		if !isList || images.has(name) {
			list, isList = []any{object[name]}, false
		}
		for _, v := range list {
			text, isText := scalar(v)
			_, isObject := v.(map[string]any)
			switch {
			case isList && isText:
				v = map[string]any{"file": text, "label": name}
			case isList && len(object) == 1:
			case isList || isObject:
				b.Set("key", name)
			default:
				v = map[string]any{"file": name, "label": v}
			}
			if err := b.record(v); err != nil {
				return err
			}
		}
	}
	return nil
}

// readParquet reads a table in a Parquet file, such as Hugging Face's metadata.parquet.
func readParquet(data []byte, images *Index, c Columns) (*reading, error) {
	var b Builder
	err := parquet.Read(bytes.NewReader(data), int64(len(data)), "", func(row parquet.Row) error {
		b.Declared = row.Labels
		for i, text := range row.Cells {
			b.Set(row.Header[i], text)
		}
		return b.End()
	})
	if err != nil {
		return nil, err
	}
	return b.reading(images, c)
}
