package origin

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/plain"
)

// This file reads and words the licence in the front matter of a model card, as the Hugging Face hub defines it.

// CardFile is the name of a model's card.
const CardFile = "README.md"

// other is the hub's identifier for a licence that it does not know. A second key then has the name.
const other = "other"

// Licence returns a printable name for a card's keys license and license_name; "": it has neither.
func Licence(id, name string) string {
	if id == other || id == "" {
		id = cmp.Or(name, id)
	}
	return fmt.Sprintf("%.100s", plain.Text(id))
}

// InCard returns the Licence in the front matter of a CardFile.
func InCard(text string) string {
	front, opened := strings.CutPrefix(strings.TrimLeft(text, "\ufeff \r\n"), "---")
	front, _, closed := strings.Cut(front, "\n---")
	if !opened || !closed {
		return ""
	}
	return Licence(valueOf(front, "license"), valueOf(front, "license_name"))
}

// valueOf returns the text of a top-level key, or the items of its list with commas between them. This spares programs that only predict a parser of YAML.
func valueOf(front, key string) string {
	found := regexp.MustCompile(`(?m)^` + key + `:(.*(\n[ \t]*-.*)*)`).FindStringSubmatch(front)
	if found == nil {
		return ""
	}
	var items []string
	for line := range strings.Lines(found[1]) {
		line, _, _ = strings.Cut(line, " #")
		for item := range strings.SplitSeq(line, ",") {
			if item = strings.Trim(item, " \t\r\n\"'[]-"); item != "" && item != "null" && item != "~" {
				items = append(items, item)
			}
		}
	}
	return strings.Join(items, ", ")
}

var (
	// usual matches the identifiers of the common licences that the hub knows.
	usual = regexp.MustCompile(`^(apache-2\.0|mit|bsd(-[23]-clause)?|cc0-1\.0|cc-by(-nc)?(-sa|-nd)?-4\.0|[al]?gpl-3\.0|gpl-2\.0|lgpl-2\.1|mpl-2\.0|openrail|unlicense)$`)

	notInName = regexp.MustCompile(`[^a-z0-9.]+`)
)

// CardLicence returns the keys license and license_name for the card of a model with these sources. The licence is unknown if that of any source is.
// Both are "" if no licence applies.
func (s Sources) CardLicence() (id, name string) {
	switch all := s.Licences(); {
	case len(all) == 0:
		return "", ""
	case slices.Contains(all, Unknown):
		return Unknown, ""
	case len(all) == 1 && usual.MatchString(strings.ToLower(all[0])):
		return strings.ToLower(all[0]), ""
	default:
		return other, strings.Trim(notInName.ReplaceAllString(strings.ToLower(strings.Join(all, " and ")), "-"), "-")
	}
}
