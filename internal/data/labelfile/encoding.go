package labelfile

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"pupil/internal/base/charset"
)

// This file decides which parts of a text must be readable. A remark in another encoding does no harm.

// CheckName returns a charset.ErrEncoding if a name from a text fits no image as it stands, but might in the right encoding.
func (x *Index) CheckName(text charset.Text, name string) error {
	if !strings.Contains(name, "\ufffd") || !x.beyondASCII() || x.has(name) {
		return nil
	}
	return text.Check(name)
}

// beyondASCII reports whether the path of any image has such a letter.
func beyondASCII(images []string) bool {
	return slices.ContainsFunc(images, func(path string) bool {
		return strings.ContainsFunc(path, func(r rune) bool { return r >= utf8.RuneSelf })
	})
}

// checkReadable notes the first entry that cannot be read.
func (r *reading) checkReadable(e entry) {
	switch {
	case r.unreadable != nil:
	case e.image < 0:
		r.unreadable = r.index.CheckName(r.text, e.name)
	default:
		r.unreadable = cmp.Or(r.text.Check(e.classes...), r.text.Check(e.split))
	}
}

// checkHeader refuses an unreadable header unless the column of the classes is certain, since it may be the word for class in another language.
func (s *sheet) checkHeader(r *reading) error {
	if r.explicit || r.answers != "" || len(s.where(func(column) bool { return true })) < 2 {
		return nil
	}
	return s.text.Check(s.header...)
}
