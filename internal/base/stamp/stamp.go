// Package stamp puts a text's checksum into the text itself, as in a comment, to tell later whether somebody has edited it.
package stamp

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"slices"
)

const (
	label  = "pupil-checksum:"
	digits = 16
)

// Frame is the text before and after a stamp, with which it ends a file.
type Frame struct{ Before, After string }

// The frames that are comments.
var (
	HTML = Frame{"<!-- ", " -->\n"}
	C    = Frame{"/* ", " */\n"} // also for JavaScript
)

// Around returns a function that writes a content and then its stamp.
func (f Frame) Around(content func(io.Writer) error) func(io.Writer) error {
	return func(w io.Writer) error {
		sum := NewSum()
		if err := content(io.MultiWriter(w, sum)); err != nil {
			return err
		}
		_, err := io.WriteString(w, f.End(sum))
		return err
	}
}

// Add returns a text with its stamp.
func (f Frame) Add(text []byte) []byte { return slices.Concat(text, []byte(f.End(NewSum(text)))) }

// End returns the stamp that follows a text. It uses up the sum.
func (f Frame) End(text Sum) string {
	fmt.Fprint(text, f.Before+label+f.After)
	return f.Before + label + text.String()[:digits] + f.After
}

// Has reports whether a text has a stamp, whether or not it was edited.
func Has(text []byte) bool { return bytes.Contains(text, []byte(label)) }

// Intact reports whether a text is as it was when it got its stamp.
func Intact(text []byte) bool {
	before, rest, found := bytes.CutLast(text, []byte(label))
	return found && len(rest) >= digits && NewSum(before, []byte(label), rest[digits:]).String()[:digits] == string(rest[:digits])
}

// Sum is the SHA-256 of a text without its carriage returns, which git adds on Windows.
type Sum struct{ hash hash.Hash }

// NewSum returns the Sum of a text that begins with some parts.
func NewSum(parts ...[]byte) Sum {
	s := Sum{sha256.New()}
	for _, part := range parts {
		_, _ = s.Write(part) // It never fails.
	}
	return s
}

// Write adds to the text.
func (s Sum) Write(p []byte) (int, error) {
	for part := range bytes.SplitSeq(p, []byte("\r")) {
		s.hash.Write(part)
	}
	return len(p), nil
}

// String returns the sum in hexadecimal.
func (s Sum) String() string { return fmt.Sprintf("%x", s.hash.Sum(nil)) }
