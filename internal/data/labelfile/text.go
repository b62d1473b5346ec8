package labelfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"strings"

	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
	"pupil/internal/data/spelling"
)

// MaxBytes limits a table's size. A million rows take about half of it.
const MaxBytes = 1 << 27

// Further limits on a table. With a column for each of ImageNet's 21,841 classes, a row takes 220 kB.
const (
	maxRow   = 1 << 20 // bytes
	maxRows  = 5_000_000
	maxCells = 50_000_000
)

// measure rejects a text with too many lines or an overlong one, in any encoding.
func measure(data []byte) error {
	end := []byte("\n")
	if !bytes.Contains(data, end) {
		end = []byte("\r")
	}
	lines := 0
	for line := range bytes.SplitSeq(bytes.TrimSuffix(data, end), end) {
		lines++
		if len(line) > maxRow {
			return longRow(lines)
		}
		if lines > maxRows {
			return fmt.Errorf("%w: it has more than %d million lines; keep only the rows of these images", bounded.ErrTooLarge, maxRows/1_000_000)
		}
	}
	return nil
}

var errBinary = fmt.Errorf(`%w, and not text; give a table or an annotation tool's export, and in a spreadsheet save it as "CSV UTF-8"`, ErrNoTable)

func decodeText(data []byte, encoding string) (charset.Text, error) {
	if err := measure(data); err != nil {
		return charset.Text{}, err
	}
	if bytes.IndexByte(data, 0) >= 0 {
		if _, err := charset.Decode(data, encoding); err != nil {
			return charset.Text{}, errBinary
		}
	}
	return charset.Read(data, encoding), nil
}

// Rows returns the filled rows of a table in text, or of a workbook's first sheet that has any, with their lines. A row is valid until the next. The text
// must check the cells that are used.
func Rows(data []byte, encoding string) (_ iter.Seq2[int, []string], text charset.Text, err error) {
	var all rows
	line := new(int)
	if isWorkbook(data) {
		err = eachSheet(data, func(s worksheet) bool { all = numberedRows(s.text, line); return len(s.text) == 0 })
	} else if text, err = decodeText(data, encoding); err == nil {
		all, err = parse(text.Bytes, line)
	}
	return func(yield func(int, []string) bool) { all(func(row []string) bool { return yield(*line, row) }) }, text, err
}

func longRow(line int) error {
	return fmt.Errorf("%w: the row in line %d has more than %d MB; write a row for each image, and close all quotes", bounded.ErrTooLarge, line, maxRow>>20)
}

// rows yields a table's non-empty rows, each valid until the next. Every pass splits them again, because cells take much more memory than their text.
type rows = iter.Seq[[]string]

// parse finds the rows of a table in UTF-8, whatever separates their cells. They set line to where each begins.
func parse(data []byte, line *int) (rows, error) {
	if head, _, _ := bytes.Cut(data, []byte("\n")); bytes.IndexByte(data, 0) >= 0 && bytes.ContainsAny(head, ",;\t") && bytes.IndexByte(head, 0) < 0 {
		data = bytes.ReplaceAll(data, []byte{0}, nil) // which pads cells of a fixed width
	}
	if bytes.IndexByte(data, 0) >= 0 {
		return nil, errBinary
	}
	data = charset.Lines(data)
	comma := delimiter(data)
	if comma == 0 {
		return list(data, line), nil
	}
	if bytes.Count(data, []byte{byte(comma)}) > maxCells {
		return nil, fmt.Errorf("%w: it has more than %d million cells; keep only the columns of images and classes", bounded.ErrTooLarge, maxCells/1_000_000)
	}
	if head, _, _ := bytes.Cut(data, []byte("\n")); bytes.HasPrefix(bytes.ToLower(head), []byte("sep=")) { // for Excel
		data = data[len(head):]
	}
	if err := split(data, comma, line, func([]string) bool { return true }); err != nil {
		return nil, err
	}
	return func(yield func([]string) bool) { _ = split(data, comma, line, yield) }, nil // it has not failed above
}

// aligned adds an empty cell to the rows that lack the split which others begin with, as Vertex AI allows.
func aligned(all rows) rows {
	for row := range all {
		if _, known := splitInCell(row[0]); !known || !isImage(cell(row, 1)) && !strings.HasPrefix(cell(row, 1), "gs://") {
			continue
		}
		return func(yield func([]string) bool) {
			for row := range all {
				if strings.HasPrefix(row[0], "gs://") || isImage(row[0]) && !isImage(cell(row, 1)) {
					row = append([]string{""}, row...)
				}
				if !yield(row) {
					return
				}
			}
		}
	}
	return all
}

// split yields the rows of a CSV file.
func split(data []byte, comma rune, line *int, yield func([]string) bool) error {
	in := &io.LimitedReader{R: bytes.NewReader(data)}
	r := csv.NewReader(in)
	r.Comma, r.LazyQuotes, r.FieldsPerRecord, r.ReuseRecord = comma, true, -1, true
	r.TrimLeadingSpace = comma != '\t' // it would take a tab after an empty cell for a space
	for {
		in.N = 4 * maxRow // a quote that is not closed makes one row of all lines; in UTF-8 a line may have three times its bytes
		begin := r.InputOffset()
		row, err := r.Read()
		switch {
		case in.N == 0:
			return longRow(1 + bytes.Count(data[:begin], []byte("\n")))
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("%w: %w", ErrNoTable, err)
		}
		*line, _ = r.FieldPos(0)
		full := false
		for i := range row {
			row[i] = strings.TrimSpace(spelling.Unguard(strings.TrimSpace(row[i])))
			full = full || row[i] != ""
		}
		if full && !yield(row) {
			return nil
		}
	}
}

// delimiter returns the separator that occurs most consistently in the first lines, or 0 for a list that has only spaces.
func delimiter(data []byte) rune {
	const most = 50
	best, votes := rune(0), 0
	all := min(most, bytes.Count(bytes.TrimSpace(data[:min(len(data), maxRow)]), []byte("\n"))+1)
	for _, d := range "\t;,|" {
		counts, rest := map[int]int{}, data
		for i := 0; i < most && len(rest) > 0; i++ {
			var line []byte
			line, rest, _ = bytes.Cut(rest, []byte("\n"))
			counts[outside(line, byte(d))]++
		}
		for n, lines := range counts {
			if n > 0 && lines > votes && 5*lines > all { // in a list a few names may have a comma
				best, votes = d, lines
			}
		}
	}
	return best
}

// outside counts a character's occurrences outside quotes.
func outside(line []byte, d byte) int {
	n, quoted := 0, false
	for _, c := range line {
		if c == '"' {
			quoted = !quoted
		} else if c == d && !quoted {
			n++
		}
	}
	return n
}

// listLine is a line that begins with an image's file.
var listLine = regexp.MustCompile(`(?i)^"?(.*?)"?(\.(?:` + imageEndings + `))"?\s+(.*)$`)

// list reads lines of a name and a class. Both may have spaces: the name ends with an image's extension, or else at the last space.
func list(text []byte, number *int) rows {
	return func(yield func([]string) bool) {
		*number = 0
		for raw := range bytes.Lines(text) {
			*number++
			line := string(bytes.TrimSpace(raw))
			row := []string{line}
			if m := listLine.FindStringSubmatch(line); m != nil {
				row = []string{m[1] + m[2], m[3]}
			} else if i := strings.LastIndexAny(line, " \t"); i > 0 {
				row = []string{strings.TrimSpace(line[:i]), line[i+1:]}
			}
			if line != "" && !yield(row) {
				return
			}
		}
	}
}
