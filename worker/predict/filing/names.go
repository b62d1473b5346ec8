package filing

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/data/classname"
)

// fold is equal for names that some file system takes for the same.
func fold(name string) string { return strings.ToLower(strings.ToUpper(charset.Compose(name))) }

// device matches the names that Windows reserves.
var device = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d) *(\.|$)`)

// Folders gives each label a folder of its own, with a name that is visible and valid on any file system.
func Folders(labels []string) map[string]string {
	folders, uses := map[string]string{}, map[string]int{}
	for _, label := range labels {
		folders[label] = portable(label)
		uses[fold(folders[label])]++
	}
	for label, name := range folders {
		if uses[fold(name)] > 1 || classname.Apart(fold(name)) {
			folders[label] = fmt.Sprintf("%s-%.3x", name, sha256.Sum256([]byte(label))) // a number would depend on the other labels
		}
	}
	return folders
}

func portable(label string) string {
	name := strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || strings.ContainsRune(`/\<>:"|?*`, r) {
			return '_'
		}
		return r
	}, label)
	if name = strings.Trim(shorten(name), ". "); name == "" || device.MatchString(name) || filetype.Leftover(name) {
		return "_" + name
	}
	return name
}

// shorten leaves room in a name for a number and a sidecar's extensions.
func shorten(name string) string {
	const longest = 220 // bytes
	if len(name) <= longest {
		return name
	}
	return strings.ToValidUTF8(name[:longest], "")
}
