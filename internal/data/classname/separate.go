package classname

import (
	"regexp"
	"strings"
)

var (
	separator    = regexp.MustCompile(`[.;|\n，、；。]`)
	abbreviation = regexp.MustCompile(`(?i)(^|[\s.])(\pL|\d+|st|mt|dr|mrs?|ms|jr|no|vs|spp?|ssp|subsp|var|cf|inc|co|etc)$`)
	wordOrGap    = regexp.MustCompile(`^(\s|$|\pL{3})`)
)

// Separate splits a list that was typed without commas, such as Grounding DINO's "cat . dog ." or "cat; dog". A list of several items stays as it is, and so
// do the full stops in "St. Bernard" and "0.5 litres". Descriptions may have any punctuation, so only a free-standing full stop ends one.
func Separate(items []string) []string {
	if len(items) != 1 {
		return items
	}
	var names []string
	list, start := items[0], 0
	add := func(name string) {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	for _, at := range separator.FindAllStringIndex(list, -1) {
		before, after := list[start:at[0]], list[at[1]:]
		splits := !strings.Contains(list, "=")
		if list[at[0]] == '.' {
			splits = wordOrGap.MatchString(after) && (strings.HasSuffix(before, " ") || splits && !abbreviation.MatchString(before))
		}
		if splits {
			add(before)
			start = at[1]
		}
	}
	if add(list[start:]); names == nil {
		return items
	}
	return names
}
