// Package public words commands so that they can be published. A value stays only if its kind cannot name a file, a site, a group or a person. Any other
// is replaced by a word in capitals.
package public

import (
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
)

// none is what many flags take in place of a file.
const none = "none"

// Flag returns a flag that may take any text, as a shell takes it.
func Flag(name, value string) string {
	switch {
	case name == "set":
		value = override(value)
	case name == "teacher" || name == "start-from" || name == "face-finder":
		value = network(value, name)
	case name == "best": // It may also stand alone.
		return "--best=" + value
	case value != none && !slices.Contains(wordFlags, name):
		value = placeholder(name)
	}
	return "--" + name + " " + system.Quote(value)
}

// TypedFlag is Flag for one that takes something else than text, so that a number is no name.
func TypedFlag(name, value string) string {
	switch {
	case value == "true":
		return "--" + name
	case value == "false":
		return "--" + name + "=false"
	case quantity.MatchString(value):
		return "--" + name + " " + system.Quote(value)
	}
	return Flag(name, value)
}

var (
	// quantity matches a number with any unit.
	quantity = regexp.MustCompile(`^-?[0-9.]+(e[-+]?[0-9]+)? ?[A-Za-z]{0,3}$`)

	// wordFlags take Pupil's own words, or the names of classes.
	wordFlags = strings.Fields("task shrink chip for matters assume broken label-encoding memory network classes about min-recall")

	// wordKeys are the job's keys of type text that do so.
	wordKeys = []string{"teacher.head.prompt", "teacher.head.descriptions", "teacher.head.other", "student.widths", "evaluate.min_recall", "views.background"}

	networkKeys = []string{"teacher.model", "teacher.second.model", "student.init"}

	// plainYAML matches numbers and single words, alone or in lists and sections.
	plainYAML = regexp.MustCompile(`^[\w\s.,:+\-\[\]{}"']*$`)

	element = regexp.MustCompile(`\.[0-9]+\b`)
)

// network keeps the name of published weights.
func network(address, name string) string {
	if ref, err := hubref.Parse(address); err == nil && hubref.Names(address, "") {
		return ref.String()
	}
	if address == none || lookup.Name(strings.TrimPrefix(address, lookup.Scheme)) {
		return address
	}
	return placeholder(name)
}

// override returns a value of --set.
func override(text string) string {
	key, value, _ := strings.Cut(text, "=")
	switch key = strings.TrimSpace(key); {
	case slices.Contains([]string{"", `""`, "null"}, value) || slices.Contains(wordKeys, key):
	case slices.Contains(networkKeys, key):
		value = network(value, key)
	case holdsText(key, value) || !plainYAML.MatchString(value):
		value = placeholder(key)
	}
	return key + "=" + value
}

// holdsText reports whether a key takes free text, or is a section whose value sets a key that does.
func holdsText(key, value string) bool {
	key = element.ReplaceAllString(key, ".*")
	return slices.ContainsFunc(job.Fields(), func(f job.Field) bool {
		inside := strings.HasPrefix(f.Path, key+".") && strings.Contains(value, f.Path[strings.LastIndex(f.Path, ".")+1:])
		return (f.Path == key || inside) && (f.Type == job.TypeText || f.Type == job.TypeTexts || f.Type == job.TypeLocation)
	})
}

func placeholder(name string) string {
	return strings.ToUpper(strings.NewReplacer("-", "_", ".", "_").Replace(name))
}
