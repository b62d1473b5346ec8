// Package micro writes the C files with which firmware runs an integer network in TensorFlow Lite Micro.
package micro

import (
	"bytes"
	"embed"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/tflite"
)

// Sources are the names of the files, before Model.Renamed.
var Sources = []string{"model.h", "model.c", "example.cc"}

// Model is what the files say.
type Model struct {
	*tflite.Integer
	encode.Map
	Name        string // in place of "model" in the names of the files and of all that they declare; "": none
	Graph       *graph.Graph
	Outputs     []encode.IntegerOutput
	Names       []string  // of the classes or tags; nil: there are none
	Thresholds  []float64 // for each name; nil: there are none
	Preparation []string  // lines that say how an image becomes the input
	Origin      []string  // lines that say what the network is made from
}

//go:embed *.tmpl
var templates embed.FS

// ValidName matches the names that are good for files and for C.
var ValidName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,39}$`)

// Renamed puts the Name into a file's name or a template.
func (m Model) Renamed(text string) string {
	if m.Name == "" {
		return text
	}
	return strings.NewReplacer("model_", m.Name+"_", "MODEL_", strings.ToUpper(m.Name)+"_", "model.", m.Name+".", "labels.txt", m.Name+".txt").Replace(text)
}

// Source returns one of the Sources.
func (m Model) Source(name string) ([]byte, error) {
	functions := template.FuncMap{"upper": strings.ToUpper, "quoted": quoted, "float": literal, "bytes": byteRows}
	source, err := templates.ReadFile(name + ".tmpl")
	if err != nil {
		return nil, err
	}
	t, err := template.New(name).Funcs(functions).Parse(m.Renamed(string(source)))
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	err = t.Execute(&text, m)
	return text.Bytes(), err
}

// quoted is a string literal of C. An octal escape has a fixed length, and a question mark could begin a trigraph.
func quoted(text string) string {
	out := []byte{'"'}
	for _, b := range []byte(text) {
		if b < ' ' || b > '~' || strings.IndexByte(`"\?`, b) >= 0 {
			out = fmt.Appendf(out, `\%03o`, b)
		} else {
			out = append(out, b)
		}
	}
	return string(out) + `"`
}

// literal is a float32 or a float64 as a float of C.
func literal(number any) string {
	text := fmt.Sprint(number)
	if !strings.ContainsAny(text, ".e") {
		text += ".0"
	}
	return text + "f"
}

func byteRows(data []byte) string {
	var out []byte
	for row := range slices.Chunk(data, 32) {
		out = append(out, "\n  "...)
		for _, b := range row {
			out = append(strconv.AppendUint(out, uint64(b), 10), ',')
		}
	}
	return string(out)
}
