package charset

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// Names converts file names to UTF-8. It picks the encoding that fits all the non-UTF-8 names, or else the Western European one. The Text describes that
// choice: it has no Content, and its Encoding is "" if all names were UTF-8. Set inDOS for zip archives, which use DOS code pages.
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

// decodeNames decodes the non-UTF-8 names with a text's encoding.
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
