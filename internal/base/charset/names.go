package charset

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Names returns names of files in UTF-8. Those that are not are read in the encoding that makes sense of all of them together, else in that
// of Western Europe. Text says what they were taken for, without a Content; its Encoding is "" when all are UTF-8. Names in a zip archive are
// inDOS: in the encodings that Windows has from there.
func Names(names []string, inDOS bool) ([]string, Text) {
	var old []string
	for _, name := range names {
		if !utf8.ValidString(name) {
			old = append(old, name)
		}
	}
	if len(old) == 0 {
		return names, Text{}
	}
	among, fallback := windows, western
	if inDOS {
		among, fallback = dos, "ibm437"
	}
	joined := []byte(strings.ReplaceAll(strings.Join(old, "\n"), "/", "\t"))
	joined = joined[:min(len(joined), sampled)]
	t, err := guess(joined, among)
	if errors.Is(err, errNothing) && !inDOS { // unpacked from an archive by a program that knows of no encodings
		if there, err := guess(joined, dos); err == nil {
			return decodeNames(names, there)
		}
	}
	if err != nil {
		_, others, _ := strings.Cut(err.Error(), "could be ")
		t = Text{Encoding: fallback, Others: others}
	}
	return decodeNames(names, t)
}

// decodeNames reads the names that are not UTF-8 as a text says.
func decodeNames(names []string, t Text) ([]string, Text) {
	e, err := find(t.Encoding)
	if err != nil {
		return names, t
	}
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name
		if utf8.ValidString(name) {
			continue
		}
		if text, err := e.NewDecoder().String(name); err == nil && !strings.ContainsFunc(text, undefined) {
			out[i] = text
		} else {
			out[i] = string(UTF8([]byte(name)))
		}
		if t.Reading == "" {
			t.Reading = out[i]
		}
	}
	return out, t
}
