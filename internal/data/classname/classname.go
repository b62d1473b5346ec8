// Package classname reads the classes that a user names for an image-text model, such as "dog", "cat=tabby cat|kitten" and "other".
package classname

import (
	"encoding/csv"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Descriptions maps a class to the texts that a model reads in place of its name.
type Descriptions map[string][]string

// Split separates items of the form NAME or NAME=TEXT|TEXT into names and descriptions.
func Split(items []string) (names []string, described Descriptions, err error) {
	described = Descriptions{}
	for _, item := range items {
		name, texts, found := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		if found {
			for text := range strings.SplitSeq(texts, "|") {
				described[name] = append(described[name], strings.TrimSpace(text))
			}
			if name == "" || slices.Contains(described[name], "") {
				return nil, nil, fmt.Errorf("%.80q has an empty name or description; write it like cat=tabby cat|kitten", item)
			}
		}
		if described[name] != nil && slices.Contains(names, name) {
			return nil, nil, fmt.Errorf("%.80q appears twice; separate its descriptions with |", name)
		}
		names = append(names, name)
	}
	return names, described, nil
}

// Parse reads a comma-separated list of items as Split does. An item with a comma needs double quotes.
func Parse(list string) (Descriptions, error) {
	r := csv.NewReader(strings.NewReader(list))
	r.FieldsPerRecord, r.TrimLeadingSpace = -1, true
	lines, err := r.ReadAll()
	if err != nil {
		return nil, err
	}
	names, described, err := Split(slices.Concat(lines...))
	for _, name := range names {
		if described[name] == nil {
			return nil, fmt.Errorf("%.80q has no description; write it like cat=tabby cat|kitten", name)
		}
	}
	return described, err
}

// String returns the list that Parse reads.
func (d Descriptions) String() string {
	var items []string
	for _, name := range slices.Sorted(maps.Keys(d)) {
		items = append(items, name+"="+strings.Join(d[name], "|"))
	}
	var list strings.Builder
	_ = csv.NewWriter(&list).WriteAll([][]string{items}) // a Builder never fails
	return strings.TrimSuffix(list.String(), "\n")
}

// Spaced replaces the _ and - that stand for spaces in the names of folders.
func Spaced(name string) string { return strings.NewReplacer("_", " ", "-", " ").Replace(name) }

// Readable reports whether all names may be words, unlike "3", "c07" or "n02085620", and none stands for everything else.
func Readable(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		return MeansOther(name) || !slices.ContainsFunc(strings.Fields(Spaced(name)), func(word string) bool {
			return len(word) >= 3 && !strings.ContainsFunc(word, unicode.IsDigit)
		})
	})
}

// MeansOther reports whether a name stands for everything that the other classes are not.
func MeansOther(name string) bool {
	switch strings.ToLower(Spaced(name)) {
	case "other", "others", "none", "none of these", "none of the above", "neither", "unknown", "misc", "miscellaneous", "something else", "everything else":
		return true
	}
	return false
}

// emptyName takes no_ and not_ only before what a camera waits for. Before other words they often name the very thing to report, as in no_helmet and not_ok.
var emptyName = regexp.MustCompile(`(?i)^_*(empty|blank|background|nothing|nobody|none|negative|false[ _-]?trigger|not?[ _-](an?[ _-])?` +
	`(one|animal|wildlife|bird|cat|dog|fish|insect|pet|person|people|human|face|hand|visitor|vehicle|car|object|item|parcel|package|` +
	`motion|movement|activity|action|gesture|event|detection|fire|smoke|leak|defect|damage|crack)s?)_*$`)

var negation = regexp.MustCompile(`(?i)^not?[ _-]`)

// Negates reports whether a name is one of some classes with "no" or "not" before it.
func Negates(name string, classes []string) bool {
	return negation.MatchString(name) && Index(classes, negation.ReplaceAllString(name, "")) >= 0
}

// MeansEmpty reports whether a name says that there is nothing to see.
func MeansEmpty(name string) bool { return emptyName.MatchString(name) }

// Added starts the names of the images of --unlabelled in a dataset, so that no other image can have them.
const Added = "--unlabelled/"

// AtSite starts those of the images of --site. The site's name and a slash follow.
const AtSite = "--site="

// OwnName returns an image's name in a dataset as its owner knows it.
func OwnName(name string) string {
	if strings.HasPrefix(name, AtSite) {
		_, name, _ = strings.Cut(name, "/")
	}
	return strings.TrimPrefix(name, Added)
}

// Index returns the index of a name, or else of one that differs only in case or in what separates its words, or else -1.
func Index(names []string, name string) int {
	if i := slices.Index(names, name); i >= 0 {
		return i
	}
	return slices.IndexFunc(names, func(other string) bool { return strings.EqualFold(Spaced(other), Spaced(name)) })
}
