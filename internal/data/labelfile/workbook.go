package labelfile

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"pupil/internal/base/bounded"
)

// maxUnzipped limits the XML in a workbook. A million rows of a name and a label take about half of it.
const maxUnzipped = 1 << 28

func isWorkbook(data []byte) bool { return bytes.HasPrefix(data, []byte("PK\x03\x04")) }

// readWorkbook reads the first visible sheet of an .xlsx file that has labels for the images.
func readWorkbook(data []byte, images *Index, c Columns) (r *reading, _ error) {
	var unrelated, failed error
	err := eachSheet(data, func(s worksheet) bool {
		line := new(int)
		found, err := readSheet(numberedRows(s.text, line), line, images, c)
		switch {
		case err == nil:
			r, found.format = found, fmt.Sprintf("sheet %.40q, %s", s.name, found.format)
			if len(s.later) > 0 {
				r.notes = append(r.notes, fmt.Sprintf("only the sheet %.40q is read, not %s; to read another, move it to the front", s.name, Quoted(shown(s.later))))
			}
		case errors.Is(err, ErrUnrelated), errors.Is(err, ErrNoTable):
			unrelated = cmp.Or(unrelated, fmt.Errorf("sheet %.40q: %w", s.name, err))
		default:
			failed = cmp.Or(failed, fmt.Errorf("sheet %.40q: %w", s.name, err))
		}
		return r == nil
	})
	if err != nil || r != nil {
		return r, err
	}
	return nil, cmp.Or(failed, unrelated)
}

// worksheet is a sheet as sheetText returns it.
type worksheet struct {
	name  string
	text  []byte
	later []string // the names of the sheets after it
}

// eachSheet visits the visible sheets of a workbook, of which there is at least one, until visit returns false.
func eachSheet(data []byte, visit func(worksheet) bool) (err error) {
	defer func() {
		if reason := recover(); reason != nil { // excelize trusts some indexes in a file
			err = damagedWorkbook(fmt.Errorf("%v", reason))
		}
	}()
	book, err := excelize.OpenReader(bytes.NewReader(data), excelize.Options{UnzipSizeLimit: maxUnzipped, UnzipXMLSizeLimit: maxUnzipped})
	if err != nil {
		return damagedWorkbook(err)
	}
	defer book.Close() // it has no temporary files, since all of it may be in memory
	names, left := book.GetSheetList(), MaxBytes
	err = damagedWorkbook(errors.New("it has no visible sheet"))
	for i, name := range names {
		if visible, _ := book.GetSheetVisible(name); !visible {
			continue
		}
		var text []byte
		if text, err = sheetText(book, name, left); err != nil || !visit(worksheet{name, text, names[i+1:]}) {
			break
		}
		left -= len(text)
	}
	return err
}

func damagedWorkbook(err error) error {
	return fmt.Errorf(`%w, or a damaged or oversized workbook (%.200v); save it as .xlsx or "CSV UTF-8"`, ErrNoTable, err)
}

// sheetText returns what a sheet's cells show as CSV of a limited size, with each row's number in front.
func sheetText(book *excelize.File, name string, limit int) ([]byte, error) {
	all, err := openCells(book, name)
	if err != nil {
		return nil, damagedWorkbook(err)
	}
	var text bytes.Buffer
	w, cells := csv.NewWriter(&text), 0
	for line := 1; all.next(); line++ {
		row, err := all.row(line)
		if err != nil {
			return nil, err
		}
		size, full := len(row), false
		for _, c := range row {
			size, full = size+len(c), full || strings.TrimSpace(c) != ""
		}
		if size > maxRow {
			return nil, longRow(line)
		}
		if cells += len(row); cells > maxCells || text.Len() > limit {
			return nil, fmt.Errorf("%w: the sheet %.40q has too many cells; keep only the columns of images and labels", bounded.ErrTooLarge, name)
		}
		if full {
			_ = w.Write(append([]string{strconv.Itoa(line)}, row...)) // a buffer cannot fail
		}
	}
	w.Flush()
	if err := all.close(); err != nil {
		return nil, damagedWorkbook(err)
	}
	return text.Bytes(), nil
}

// numberedRows yields the rows of sheetText, and sets line to their numbers.
func numberedRows(text []byte, line *int) rows {
	return func(yield func([]string) bool) {
		_ = split(text, ',', new(int), func(row []string) bool { // it is well-formed
			*line, _ = strconv.Atoi(row[0])
			return yield(row[1:])
		})
	}
}
