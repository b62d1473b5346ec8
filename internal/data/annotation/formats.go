package annotation

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/base/schema"
	"pupil/internal/data/classname"
	"pupil/internal/data/pairing"
)

// drawing is the shapes on one image.
type drawing struct {
	image         string // as its file names it
	where         string // for people
	file          string // the path of its file, if that is named after the image
	split, subset string // the latter may be a folder of the images
	listed        bool   // the file would name the image even if nobody had looked at it
	predicted     bool   // by pupil predict
	format        string
	declared      []string // the classes that were looked for; nil: the file does not say
	width, height int      // of the image, if the file says so
	relative      bool     // coordinates are fractions of the image; else they are pixels
	shapes        []shape
	present       []string // the classes of annotations without a shape
	tags          []string // labels of the whole image, which may have nothing to do with objects
	incomplete    bool     // the image has an object that no shape locates
	vacant        bool     // a label says that the image is empty
	fault         error
}

// document is a label file that has been parsed.
type document struct {
	format   string
	single   bool // it is about the image that it is named after
	classes  []string
	aliases  []classname.Alias
	drawings []*drawing
}

// parse reads a file of any format. It returns nil, nil for one that has no boxes or outlines.
func (s *Set) parse(data []byte, f File, list *classList) (*document, error) {
	switch ending := filetype.Ending(f.Path); {
	case ending == ".txt" && s.results != nil:
		return s.withoutFaint(parseRows(charset.Lines(data), f.String(), s.results.columns.shape)), nil
	case ending == ".txt":
		return parseYOLO(charset.Lines(data), f.String(), list), nil
	case slices.Contains(tableEndings, ending):
		return s.parseTable(data, f.String())
	}
	text := charset.Read(data, s.columns.Encoding)
	doc, err := s.parseText(charset.Lines(text.Bytes), f)
	if doc == nil || err != nil { // The encoding of an unrelated file does not matter.
		return nil, text.Explain(err)
	}
	return s.readable(doc, text, doc.single && s.index.Paths().Namesakes(pairing.Label{Path: f.Path, File: true}) > 0)
}

// readable returns a document unless one of its classes is not in the text's encoding. So must be the names of its images, unless its file is named after one.
func (s *Set) readable(doc *document, text charset.Text, namedAfter bool) (*document, error) {
	err := text.Check(doc.classes...)
	for _, d := range doc.drawings {
		if err == nil && !namedAfter {
			err = s.index.CheckName(text, d.image)
		}
		for i := 0; i < len(d.shapes) && err == nil; i++ {
			err = text.Check(d.shapes[i].class)
		}
		if err == nil {
			err = text.Check(d.present...)
		}
	}
	if err != nil {
		return nil, err
	}
	return doc, nil
}

// parseText is parse for JSON and XML in UTF-8.
func (s *Set) parseText(data []byte, f File) (*document, error) {
	if s.chosen && opens(data, `{"name":`) && bytes.Contains(data, []byte(`"counts":`)) {
		return parsePredicted(data, f.String())
	}
	if s.results != nil {
		if d, err := s.parseDetected(data, f); d != nil || err != nil {
			return d, err
		}
	}
	for _, format := range formats {
		if filetype.Ending(f.Path) == format.ending && !slices.ContainsFunc(format.marks, func(mark string) bool { return !bytes.Contains(data, []byte(mark)) }) {
			if d, err := format.parse(data, f.String()); d != nil || err != nil {
				return d, err
			}
		}
	}
	return nil, nil
}

// format is a kind of JSON or XML file, which is tried if it has all the marks.
type format struct {
	ending string
	marks  []string
	parse  func(data []byte, where string) (*document, error)
}

var formats = []format{
	{".json", []string{`"images"`, `"annotations"`}, parseCOCO},
	{".json", []string{`"image_id"`, `"bbox"`}, parseCOCO}, // one that is cut short
	{".json", []string{`"shapes"`, `"image`}, parseLabelMe},
	{".json", []string{`"result"`, `"original_width"`}, parseLabelStudio},
	{".xml", []string{"<annotations", "<version"}, parseCVAT},
	{".xml", []string{"<annotation"}, parseVOC},
}

// add takes a shape, or the reason why it cannot be read.
func (d *drawing) add(s shape, where string, err error) {
	s.where = where
	switch {
	case err == nil && s.class == "":
		err = errors.New("it has no class")
	case err == nil && (!plausible(s.box[:]...) || s.stated != nil && !plausible(s.stated[:]...)):
		err = errors.New("its coordinates are out of range, or not numbers")
	}
	if err == nil {
		d.shapes = append(d.shapes, s)
	} else if d.fault == nil {
		d.fault = fmt.Errorf("%s: %w", where, err)
	}
}

// setSize takes the image's size from a label file, in which 0 means that it is not known.
func (d *drawing) setSize(width, height float64) {
	if !(width >= 0 && height >= 0 && max(width, height) <= maxSide) {
		d.fault = fmt.Errorf("%s: the image cannot have %v x %v pixels", d.where, width, height)
		return
	}
	d.width, d.height = int(math.Round(width)), int(math.Round(height))
}

// maxSide bounds the sizes in label files.
const maxSide = 1 << 20

// decodeJSON adds advice to the errors of schema.One.
func decodeJSON(data []byte, v any) error {
	if err := schema.One(data, v); err != nil {
		return fmt.Errorf("%w; export it again", err)
	}
	return nil
}

// opens reports whether a JSON text begins with a certain bracket.
func opens(data []byte, bracket string) bool {
	return bytes.HasPrefix(bytes.TrimSpace(data), []byte(bracket))
}

// decodeXML reads text that is in UTF-8 by now, whatever it declares.
func decodeXML(data []byte, v any) error {
	d := xml.NewDecoder(bytes.NewReader(data))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	return d.Decode(v)
}

// located is an XML element with its line.
type located[T any] struct {
	value T
	line  int
}

func (l *located[T]) UnmarshalXML(d *xml.Decoder, start xml.StartElement) error {
	l.line, _ = d.InputPos()
	return d.DecodeElement(&l.value, &start)
}

func atLine(file string, line int) string { return fmt.Sprintf("%s, line %d", file, line) }

func parseNumbers(fields ...string) ([]float64, error) {
	numbers := make([]float64, len(fields))
	for i, field := range fields {
		x, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(field), ",", ".", 1), 64)
		if err != nil || !plausible(x) {
			return nil, fmt.Errorf("%.40q is not a usable number", field)
		}
		numbers[i] = x
	}
	return numbers, nil
}
