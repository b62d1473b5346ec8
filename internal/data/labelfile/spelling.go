package labelfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"

	"pupil/internal/base/plural"
)

// MergeSpellings gives each class that was typed in several ways its most common spelling, or the known one, and describes the changes.
// Classes that the file declares stay as they are.
func (t *Table) MergeSpellings(known []string) (changes []string) {
	if t.Declared {
		return nil
	}
	counts := map[string]int{}
	for _, class := range t.Classes {
		counts[class]++
	}
	usual, renamed := map[string]string{}, map[string]string{}
	for _, class := range known {
		usual[plainSpelling(class)], renamed[class] = class, class
	}
	classes := t.Distinct()
	slices.SortStableFunc(classes, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	for _, class := range classes {
		plain := plainSpelling(class)
		switch first, seen := usual[plain]; {
		case !seen:
			usual[plain] = class
		case plain == "" || renamed[class] != "":
		case utf8.RuneCountInString(plain) <= 2 && 4*counts[class] > counts[first]: // codes such as AA and Aa differ on purpose
		default:
			renamed[class] = first
			changes = append(changes, fmt.Sprintf("%.40q into %.40q (%s)", class, first, plural.Count(counts[class], "image")))
		}
	}
	for i, class := range t.Classes {
		t.Classes[i] = cmp.Or(renamed[class], class)
	}
	return changes
}

var longWord = regexp.MustCompile(`\pL{2,}|^\pL-\pL{2,}`) // or one such as T-shirt

// plainSpelling drops what varies when people type a name: capitals, full-width letters, invisible characters, underscores and punctuation
// at the end. A single letter keeps its case, which matters in a dataset of characters.
func plainSpelling(class string) string {
	class = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, width.Fold.String(class))
	class = strings.ReplaceAll(strings.TrimRight(class, " .,;:。"), "_", " ")
	return longWord.ReplaceAllStringFunc(class, strings.ToLower)
}
