// Package parquet reads the rows of a Parquet file as text, with the image that each may hold. It knows how Hugging Face's datasets stores
// images and the names of classes.
package parquet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go"

	"pupil/internal/base/bounded"
)

// Is reports whether a header belongs to a Parquet file.
func Is(head []byte) bool { return bytes.HasPrefix(head, []byte("PAR1\x15")) }

// Row is a row of a file. It is valid until the next one.
type Row struct {
	Header []string // the paths of the columns that are not binary, with dots
	Cells  []string // by column; a list is JSON, and a ClassLabel is its name
	Labels []string // the columns of type ClassLabel, except lists
	Image  []byte   // nil for none
	Name   string   // of the image's file; may be ""
}

// column says what becomes of the values of a leaf column.
type column struct {
	cell     int // its place in a Row; -1: it has none
	image    bool
	name     bool
	repeated bool
	classes  []string // of a ClassLabel
}

// Read passes each row of a file to use. If several columns have images, image may name the one to read.
func Read(r io.ReaderAt, size int64, image string, use func(Row) error) (err error) {
	defer func() {
		if p := recover(); p != nil { // the library trusts parts of a file
			err = damaged(fmt.Errorf("%v", p))
		}
	}()
	f, err := parquet.OpenFile(r, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), parquet.ReadBufferSize(1<<16))
	if err != nil {
		return damaged(err)
	}
	var unpacked int64
	for _, group := range f.Metadata().RowGroups {
		for _, chunk := range group.Columns { // a run of equal values takes no room in the file
			unpacked += min(max(chunk.MetaData.TotalUncompressedSize, chunk.MetaData.NumValues, 0), 1<<40)
		}
	}
	if err := bounded.Growth(size, unpacked); err != nil {
		return err
	}
	columns, header := describe(f, image)
	for _, group := range f.RowGroups() {
		if err := readGroup(group, columns, header, use); err != nil {
			return err
		}
	}
	return nil
}

func damaged(err error) error {
	return fmt.Errorf("the Parquet file is damaged or truncated (%w); download it again", err)
}

// feature finds a column in the metadata that Hugging Face writes. It returns nil for none.
func feature(v any, path []string) map[string]any {
	if list, ok := v.([]any); ok && len(list) == 1 {
		return feature(list[0], path)
	}
	object, _ := v.(map[string]any)
	switch {
	case object["_type"] != nil && object["feature"] != nil: // a list
		return feature(object["feature"], path)
	case object["_type"] != nil || len(path) == 0:
		return object
	}
	if dotted, ok := object[strings.Join(path, ".")]; ok {
		return feature(dotted, nil)
	}
	return feature(object[path[0]], path[1:])
}

func isBinary(leaf parquet.LeafColumn) bool {
	return leaf.Node.Type().Kind() == parquet.ByteArray && leaf.Node.Type().LogicalType() == nil
}

// imageColumn is the path of the binary column with the images: the wanted one, one with a usual name, one of type Image, or the first.
func imageColumn(schema *parquet.Schema, features any, wanted string) (best []string) {
	rank := math.MaxInt
	for _, path := range schema.Columns() {
		leaf, _ := schema.Lookup(path...)
		name := strings.ToLower(path[0])
		r := slices.Index([]bool{strings.EqualFold(name, wanted), name == "image" || name == "img", feature(features, path)["_type"] == "Image", true}, true)
		if isBinary(leaf) && r < rank {
			best, rank = path, r
		}
	}
	return best
}

func describe(f *parquet.File, wanted string) (columns []column, header []string) {
	var metadata struct{ Info struct{ Features any } }
	if text, ok := f.Lookup("huggingface"); ok {
		_ = json.Unmarshal([]byte(text), &metadata) // without it, classes keep their numbers
	}
	image := imageColumn(f.Schema(), metadata.Info.Features, wanted)
	for _, path := range f.Schema().Columns() {
		leaf, _ := f.Schema().Lookup(path...)
		c := column{cell: -1, repeated: leaf.MaxRepetitionLevel > 0, image: slices.Equal(path, image)}
		if !isBinary(leaf) {
			name := lists.Replace(strings.Join(path, "."))
			classes, _ := feature(metadata.Info.Features, strings.Split(name, "."))["names"].([]any)
			for _, class := range classes {
				c.classes = append(c.classes, fmt.Sprint(class))
			}
			c.cell, c.name = len(header), image != nil && path[0] == image[0] && path[len(path)-1] == "path"
			header = append(header, name)
		}
		columns = append(columns, c)
	}
	return columns, header
}

// lists removes the levels that Parquet adds to the path of a list.
var lists = strings.NewReplacer(".list.element", "", ".list.item", "")

func readGroup(group parquet.RowGroup, columns []column, header []string, use func(Row) error) (err error) {
	rows := group.Rows()
	defer func() { err = errors.Join(err, rows.Close()) }()
	var labels []string
	for _, c := range columns {
		if c.classes != nil && !c.repeated {
			labels = append(labels, header[c.cell])
		}
	}
	buffer := make([]parquet.Row, 1) // values point into pages, which the next read may reuse
	for left := group.NumRows(); left > 0; left-- {
		if n, err := rows.ReadRows(buffer); n == 0 {
			return damaged(errors.Join(err, io.ErrUnexpectedEOF))
		}
		row := Row{Header: header, Cells: make([]string, len(header)), Labels: labels}
		buffer[0].Range(func(i int, values []parquet.Value) bool {
			switch c := columns[i]; {
			case c.image && !values[0].IsNull():
				row.Image = values[0].ByteArray()
			case c.name:
				row.Name = c.text(values)
				fallthrough
			case c.cell >= 0:
				row.Cells[c.cell] = c.text(values)
			}
			return true
		})
		if err := use(row); err != nil {
			return err
		}
	}
	return nil
}

// text formats values as a cell.
func (c column) text(values []parquet.Value) string {
	const most = 16 // elements of a list: enough to distinguish tags from one class
	texts := []string{}
	for _, v := range values[:min(most, len(values))] {
		text := v.String()
		if n, err := strconv.Atoi(text); err == nil && c.classes != nil {
			if n < 0 { // no label
				continue
			}
			if n < len(c.classes) {
				text = c.classes[n]
			}
		}
		if !v.IsNull() {
			texts = append(texts, text)
		}
	}
	if !c.repeated {
		return strings.Join(texts, "")
	}
	list, _ := json.Marshal(texts) // strings always can be
	return string(list)
}
