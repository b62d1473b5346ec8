// Package predict answers for images and videos with a student, and prints, saves, draws or sorts the answers. It is what pupil predict does.
package predict

import (
	"cmp"
	"mime"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/storage/location"
)

// Options are the user's choices. A nil pointer is a choice that was not made.
type Options struct {
	inference.Choice
	Name        string // of the model, for messages
	OnlyClasses bool   // refuse other tasks, and look for no videos

	Top        *int     // most classes for each image; nil: DefaultTop
	Threshold  *float64 // see task.Options; nil: the classifier's own
	MaxNovelty *float64 // see task.Options; nil: 1

	JSON          bool   // print JSON in place of text
	Terminal      bool   // the lines go to a terminal
	CSV           string // file for a table; "-": print it; "": none
	Replace       bool   // that file, whatever it holds
	Explain, Draw string // folders for heat maps and drawings; "": none
	ExplainClass  string // that the heat maps are for; "": each image's answer

	Keeping inference.Keeping
	Saving  Saving
	Sorting Sorting
	Video   Video
}

// DefaultTop is the usual number of classes for each image.
const DefaultTop = 5

// Validate refuses what is wrong with any model. labels is the file of the inputs' labels, if there is one.
func (o *Options) Validate(inputs []string, labels string) error {
	switch {
	case o.Top != nil && *o.Top < 1:
		return usage.Errorf("--top is %d; it must be at least 1", *o.Top)
	case o.Threshold != nil && !(*o.Threshold >= 0 && *o.Threshold <= 1):
		return usage.Errorf("--threshold is %v; it must be 0 to 1", *o.Threshold)
	case o.ExplainClass != "" && o.Explain == "":
		return usage.Errorf("--explain-class has no effect without --explain; add that, with a folder for the heat maps")
	case o.MaxNovelty != nil && !(*o.MaxNovelty > 0):
		return usage.Errorf("--max-novelty is %v; it must be above 0", *o.MaxNovelty)
	}
	return cmp.Or(o.checkTable(labels), o.Sorting.validate(inputs))
}

// checkTable refuses a --csv that cannot be written, or that would overwrite an input.
func (o *Options) checkTable(labelFile string) error {
	file, err := os.Stat(o.CSV)
	labels, _ := os.Stat(labelFile) // nil unless it is a file
	switch {
	case o.CSV == "-" && o.JSON:
		return usage.Errorf("--csv - and --json both use standard output; give --csv a file")
	case o.CSV != "" && filepath.Clean(o.CSV) == filepath.Clean(o.Saving.COCO):
		return usage.Errorf("--csv and --coco are both %s; give two files", o.CSV)
	case strings.Contains(o.CSV, "://") || err == nil && file.IsDir():
		return usage.Errorf("--csv is %s; give a local file, such as answers.csv", location.Redact(o.CSV))
	case os.SameFile(file, labels) || strings.HasPrefix(mime.TypeByExtension(filepath.Ext(o.CSV)), "image/"):
		return usage.Errorf("--csv is %s, which is an image or the file of labels; give another name, such as answers.csv", o.CSV)
	}
	return nil
}

// checkTask refuses the choices that mean nothing for a task.
func (o *Options) checkTask(t task.Task, inputs []string) error {
	switch traits := t.Traits(); {
	case o.Threshold != nil && *o.Threshold == 0 && traits.ZeroThreshold != "":
		return usage.Errorf("--threshold is 0, which %s", traits.ZeroThreshold)
	case o.Top != nil && !traits.ByClass:
		return inference.Inapplicable("top", t.Name())
	case o.Threshold != nil && !traits.ByClass && traits.ZeroThreshold == "":
		return inference.Inapplicable("threshold", t.Name())
	}
	return o.Saving.check(t, inputs)
}

// valueOr returns a choice, or a default if the choice was not made.
func valueOr[T any](choice *T, usual T) T {
	if choice == nil {
		return usual
	}
	return *choice
}
