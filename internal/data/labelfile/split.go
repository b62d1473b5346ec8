package labelfile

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

// spellings are the words for each split.
var spellings = map[string][]string{
	Train:      {"train", "training", "trainval"},
	Validation: {"val", "valid", "validation", "validate", "dev", "eval", "evaluation"},
	Test:       {"test", "testing", "holdout"},
}

// splitWords maps each of those words to its split.
var splitWords = func() map[string]string {
	words := map[string]string{}
	for split, all := range spellings {
		for _, word := range all {
			words[word] = split
		}
	}
	return words
}()

var (
	words   = regexp.MustCompile(`\p{Lu}?\p{Ll}+|\p{Lu}+|\pL+`)
	fillers = []string{"dataset", "data", "set", "images", "image", "imgs", "img", "split", "labels"}
)

// SplitOf finds the split in the name of a folder or file; "" for none. rest is what else the name says, without numbers and words such as
// "data": "" for train2017 and TestSet, "seg" for seg_train, and "tube" for test_tube.
func SplitOf(name string) (split, rest string) {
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

// IsSplit reports whether a name is that of a split, and says nothing else.
func IsSplit(name string) bool {
	split, rest := SplitOf(name)
	return split != "" && rest == ""
}

// Unassigned reports whether a name is what a tool calls the images that nobody has put into a split.
func Unassigned(name string) bool {
	return strings.EqualFold(name, "default") || strings.EqualFold(name, "unassigned")
}

// splitInCell reads the split in a table's cell. An unknown name is returned as it is.
func splitInCell(text string) (split string, known bool) {
	if text == "" || Unassigned(text) {
		return "", true
	}
	if split := splitWords[strings.ToLower(text)]; split != "" {
		return split, true
	}
	return text, false
}

// splitOf is the split of a row.
func (s *sheet) splitOf(row []string) string {
	split, known := splitInCell(cell(row, s.split))
	switch {
	case known:
	case IsSplit(split):
		split, _ = SplitOf(split)
	default:
		split = className(split)
	}
	return split
}
