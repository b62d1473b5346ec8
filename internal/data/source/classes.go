package source

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"pupil/internal/base/charset"
)

// numbers are the labels of classes by their names.
func numbers(classes []string) map[string]int {
	number := make(map[string]int, len(classes))
	for label, name := range classes {
		number[ClassName(name)] = label
	}
	return number
}

// numberedClasses are the names of n classes that have only numbers.
func numberedClasses(n int) (classes []string) {
	for i := range n {
		classes = append(classes, strconv.Itoa(i))
	}
	return classes
}

// ClassName is the form of a class's name in which equal names are equal bytes: UTF-8 in Unicode's normal form C. A Mac writes an accent
// as a character of its own, and disks of old systems have one byte for an accented letter.
func ClassName(name string) string { return norm.NFC.String(readable(name)) }

// readable is a name in UTF-8: itself, or what it is in Windows' western code page, a superset of Latin-1.
func readable(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	return string(charset.UTF8([]byte(name)))
}

// Lookalikes reports classes whose names people take for the same.
func Lookalikes(classes []string) []string {
	var notes []string
	first := map[string]string{}
	for _, name := range classes {
		key := strings.Join(strings.FieldsFunc(strings.ToLower(norm.NFKC.String(name)), func(r rune) bool {
			return unicode.IsSpace(r) || strings.ContainsRune(`_-.,;:'"`, r) || !unicode.IsPrint(r)
		}), " ")
		if other, ok := first[key]; ok && key != "" {
			notes = append(notes, fmt.Sprintf("the classes %q and %q look the same but are separate; if they are one class, give them the same name", other, name))
			continue
		}
		first[key] = name
	}
	return notes
}
