package job

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"pupil/internal/base/charset"
)

// maxName is the length of the longest name of a job, in characters.
const maxName = 64

func (d *decoder) checkName(s *Spec) {
	if !d.ok("name") || s.Name == "" {
		return
	}
	const joiner = '\u200d' // part of emoji, and of words in some scripts
	odd := func(r rune) bool { return !unicode.IsPrint(r) && r != joiner || r == '/' || r == '\\' }
	if s.Name = charset.Compose(s.Name); utf8.RuneCountInString(s.Name) > maxName || strings.ContainsFunc(s.Name, odd) || strings.IndexAny(s.Name, "-. ") == 0 {
		d.fault("name", "is %q; use up to %d characters without slashes, not starting with '.', '-' or a space", shorten(s.Name), maxName)
	}
}

// Slug returns the job's name as used for runs and their folders: only ASCII letters, digits, '-', '_' and '.'.
func (s *Spec) Slug() string {
	name := charset.Unaccent(s.Name)
	words := strings.FieldsFunc(name, func(r rune) bool {
		return r >= utf8.RuneSelf || !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.", r)
	})
	if name = strings.TrimLeft(strings.Join(words, "-"), "-."); name == "" {
		return "job"
	}
	return name[:min(maxName, len(name))]
}
