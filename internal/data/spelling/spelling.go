// Package spelling gives one form to the names of classes and groups, which people and their tools write in many ways.
package spelling

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"

	"pupil/internal/base/charset"
)

// Class normalises a class name to UTF-8 in Unicode's form C. Macs store accents as separate characters.
func Class(name string) string { return norm.NFC.String(charset.Escape(name)) }

// Labels maps class names to labels.
func Labels(classes []string) map[string]int {
	number := make(map[string]int, len(classes))
	for label, name := range classes {
		number[Class(name)] = label
	}
	return number
}

var longWord = regexp.MustCompile(`\pL{2,}|^\pL-\pL{2,}`) // or one such as T-shirt

// Plain drops what varies when people type a name: capitals, full-width letters, invisible characters, underscores and punctuation
// at the end. A single letter keeps its case, which matters in a dataset of characters.
func Plain(class string) string {
	class = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, width.Fold.String(class))
	class = strings.ReplaceAll(strings.TrimRight(class, " .,;:。"), "_", " ")
	return longWord.ReplaceAllStringFunc(class, strings.ToLower)
}

var (
	wordBreaks  = regexp.MustCompile(`[\s_-]+`)
	nameAndCode = regexp.MustCompile(`(\pL)_(\d)`)
	leadingZero = regexp.MustCompile(`^(\D*)0+(\d)`)
)

// Group returns one spelling for all ways of typing a group's name, or "" if the text says that there is none. To merge two groups is harmless, so it
// drops more than the spelling of a class does: "P-017" is "p17".
func Group(text string) string {
	if text == "" {
		return ""
	}
	name := strings.Trim(wordBreaks.ReplaceAllString(strings.ToLower(Plain(Cell(fmt.Sprintf("%.200s", text)))), "_"), "_")
	if slices.Contains([]string{"na", "none", "unknown", "?"}, name) {
		return ""
	}
	return leadingZero.ReplaceAllString(nameAndCode.ReplaceAllString(name, "$1$2"), "$1$2")
}
