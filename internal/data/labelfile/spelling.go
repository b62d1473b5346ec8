package labelfile

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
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
		usual[spelling.Plain(class)], renamed[class] = class, class
	}
	classes := t.Distinct()
	slices.SortStableFunc(classes, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	for _, class := range classes {
		plain := spelling.Plain(class)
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
