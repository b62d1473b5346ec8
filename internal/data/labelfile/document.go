package labelfile

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
)

// values yields a file's documents as encoding/json decodes them: the elements of an array, the lines of JSON Lines, or a single JSON or XML object. Each
// pass decodes them again, and stops after an error.
type values = iter.Seq2[any, error]

var (
	jsonStart = regexp.MustCompile(`^(\s*(\x60{3}|//|#).*\n)*\s*(\{\s*["}/]|\[\s*[\[{"\]])`)
	xmlStart  = regexp.MustCompile(`^\s*<(\?xml|annotations?[\s>])`)
)

// opening returns jsonStart or xmlStart if a file begins so, and otherwise nil.
func opening(data []byte) *regexp.Regexp {
	const head = 512
	for _, start := range []*regexp.Regexp{jsonStart, xmlStart} {
		if start.Match(charset.Unmark(data[:min(len(data), head)])) {
			return start
		}
	}
	return nil
}

// documents returns nil for a file that is neither JSON nor XML.
func documents(data []byte) values {
	switch opening(data) {
	case jsonStart:
		return jsonValues(strict(charset.Lines(data)))
	case xmlStart:
		return func(yield func(any, error) bool) { yield(decodeXML(charset.Lines(data))) }
	}
	return nil
}

// strict repairs the JSON that Python and people write. It replaces NaN and Infinity with null, and removes comments, code fences and trailing commas.
// Line numbers do not change.
func strict(text []byte) []byte {
	out := make([]byte, 0, len(text))
	comma := -1 // in out, while only spaces have followed it
	for len(text) > 0 {
		n := 1
		switch c := text[0]; {
		case c == '"':
			for ; n < len(text) && text[n] != '"'; n++ {
				if text[n] == '\\' {
					n++
				}
			}
			n, comma = min(n+1, len(text)), -1
		case c == '#' || c == '`' || bytes.HasPrefix(text, []byte("//")):
			line, _, _ := bytes.Cut(text, []byte("\n"))
			text = text[len(line):]
			continue
		case c == ',':
			comma = len(out)
		case (c == ']' || c == '}') && comma >= 0:
			out[comma], comma = ' ', -1
		case c > ' ':
			comma = -1
			if i := slices.IndexFunc(nonNumbers, func(word []byte) bool { return bytes.HasPrefix(text, word) }); i >= 0 {
				out, text = append(out, "null"...), text[len(nonNumbers[i]):]
				continue
			}
		}
		out, text = append(out, text[:n]...), text[n:]
	}
	return bytes.TrimRight(out, " \t\r\n")
}

var nonNumbers = bytes.Fields([]byte("NaN Infinity -Infinity"))

func jsonValues(text []byte) values {
	return func(yield func(any, error) bool) {
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		array := bytes.HasPrefix(bytes.TrimSpace(text), []byte("["))
		var err error
		if array {
			_, err = d.Token()
		}
		for err == nil && d.More() {
			var v any
			if err = d.Decode(&v); err == nil && !yield(v, nil) {
				return
			}
		}
		if array && err == nil {
			_, err = d.Token()
		}
		if err == nil && d.InputOffset() < int64(len(text)) {
			err = errors.New("there is extra data after its end")
		}
		if err != nil {
			rest := bytes.TrimSpace(text[d.InputOffset():])
			yield(nil, fmt.Errorf("its JSON is broken or truncated at line %d: %w", 1+bytes.Count(text[:len(text)-len(rest)], []byte("\n")), err))
		}
	}
}

func decodeJSON(text string) (v any, ok bool) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return v, d.Decode(&v) == nil && !d.More()
}

// xmlText is the key of the text in an element that also has attributes.
const xmlText = "#text"

// decodeXML makes an object of the root element: attributes are texts, children are lists by their name, and an element with nothing but
// text is that text.
func decodeXML(text []byte) (any, error) {
	const deepest = 64
	d := xml.NewDecoder(bytes.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // it is UTF-8 by now
	var open []map[string]any
	var content []byte
	for len(open) < deepest {
		token, err := d.Token()
		if err != nil {
			return nil, fmt.Errorf("its XML is broken or truncated: %w", err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			element := map[string]any{}
			for _, a := range token.Attr {
				element[a.Name.Local] = a.Value
			}
			open, content = append(open, element), content[:0]
		case xml.CharData:
			content = append(content, token...)
		case xml.EndElement:
			element := open[len(open)-1]
			if open = open[:len(open)-1]; len(open) == 0 {
				return element, nil
			}
			var v any = element
			if text := string(bytes.TrimSpace(content)); len(element) == 0 {
				v = text
			} else if text != "" {
				element[xmlText] = text
			}
			content = content[:0]
			siblings, _ := open[len(open)-1][token.Name.Local].([]any)
			open[len(open)-1][token.Name.Local] = append(siblings, v)
		}
	}
	return nil, fmt.Errorf("its XML is nested more than %d deep", deepest)
}

// at returns the values at a space-separated list of paths. A path is keys joined by dots, or "." for the value itself. A key that starts with * matches
// by suffix. Lists are flattened.
func at(v any, paths string) (found []any) {
	for path := range strings.FieldsSeq(paths) {
		found = descend(found, v, strings.Trim(path, "."))
	}
	return found
}

func descend(found []any, v any, path string) []any {
	if list, ok := v.([]any); ok {
		for _, element := range list {
			if branch, ok := element.([]any); ok && path == "" && len(branch) > 0 { // of a taxonomy, whose leaf is the class
				element = branch[len(branch)-1]
			}
			found = descend(found, element, path)
		}
		return found
	}
	if v == nil {
		return found
	}
	if path == "" {
		return append(found, v)
	}
	object, _ := v.(map[string]any)
	name, rest, _ := strings.Cut(path, ".")
	suffix, wild := strings.CutPrefix(name, "*")
	if !wild {
		return descend(found, object[name], rest)
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if strings.HasSuffix(name, suffix) {
			found = descend(found, object[name], rest)
		}
	}
	return found
}

func has(v any, paths string) bool { return len(at(v, paths)) > 0 }

// texts are the strings, numbers and booleans at some paths.
func texts(v any, paths string) (found []string) {
	for _, v := range at(v, paths) {
		if text, ok := scalar(v); ok {
			found = append(found, text)
		}
	}
	return found
}

func scalar(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}
