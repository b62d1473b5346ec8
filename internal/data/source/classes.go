package source

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"pupil/internal/base/charset"
)

// numbers maps class names to labels.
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

// ClassName normalises a class name to UTF-8 in Unicode's form C. Macs store accents as separate characters.
func ClassName(name string) string { return norm.NFC.String(charset.Escape(name)) }

// Lookalikes reports classes whose names look the same.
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
