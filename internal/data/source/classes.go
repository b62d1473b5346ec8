package source

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// numberedClasses are the names of n classes that have only numbers.
func numberedClasses(n int) (classes []string) {
	for i := range n {
		classes = append(classes, strconv.Itoa(i))
	}
	return classes
}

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
