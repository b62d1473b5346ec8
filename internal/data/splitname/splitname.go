// Package splitname recognises the splits of a dataset in the names of folders and files.
package splitname

import (
	"regexp"
	"slices"
	"strings"
)

// The splits of a dataset.
const (
	Train      = "train"
	Validation = "val"
	Test       = "test"
)

var splitWords = map[string]string{
	"train": Train, "training": Train, "trainval": Train,
	"val": Validation, "valid": Validation, "validation": Validation, "validate": Validation, "dev": Validation, "eval": Validation, "evaluation": Validation,
	"test": Test, "testing": Test, "holdout": Test,
}

// Word returns the split that a single word stands for, or "".
func Word(word string) string { return splitWords[strings.ToLower(word)] }

var (
	words   = regexp.MustCompile(`\p{Lu}?\p{Ll}+|\p{Lu}+|\pL+`)
	fillers = []string{"dataset", "data", "set", "images", "image", "imgs", "img", "split", "labels"}
)

// Of finds the split in the name of a folder or file; "" for none. rest is what else the name says, without numbers and words such as
// "data": "" for train2017 and TestSet, "seg" for seg_train, and "tube" for test_tube.
func Of(name string) (split, rest string) {
	var others []string
	for _, word := range words.FindAllString(name, -1) {
		word = strings.ToLower(word)
		found := splitWords[word]
		for _, filler := range fillers {
			if short, ok := strings.CutSuffix(word, filler); ok && found == "" {
				found = splitWords[short]
			}
		}
		switch {
		case found != "" && split != "" && found != split:
			return "", "" // train_test_split
		case found != "":
			split = found
		case !slices.Contains(fillers, word):
			others = append(others, word)
		}
	}
	if split == "" {
		return "", ""
	}
	return split, strings.Join(others, " ")
}

// Is reports whether a name is that of a split, and says nothing else.
func Is(name string) bool {
	split, rest := Of(name)
	return split != "" && rest == ""
}

// Unassigned reports whether a name is what a tool calls the images that nobody has put into a split.
func Unassigned(name string) bool {
	return strings.EqualFold(name, "default") || strings.EqualFold(name, "unassigned")
}
