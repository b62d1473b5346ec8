// Package predict answers for images and videos with a student, and prints, saves, draws or sorts the answers. It is what pupil predict does.
package predict

import (
	"cmp"
	"mime"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/storage/location"
)

// Options are the user's choices. A nil pointer is a choice that was not made.
type Options struct {
	inference.Choice
	model.Limits
	Name        string // of the model, for messages
	OnlyClasses bool   // refuse other tasks, and look for no videos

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

// Validate refuses what is wrong with any model. labels is the file of the inputs' labels, if there is one.
func (o *Options) Validate(inputs []string, labels string) error {
	if o.ExplainClass != "" && o.Explain == "" {
		return usage.Errorf("--explain-class has no effect without --explain; add that, with a folder for the heat maps")
	}
	return cmp.Or(o.Limits.Check(), o.checkTable(labels), o.Sorting.validate(inputs))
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

// valueOr returns a choice, or a default if the choice was not made.
func valueOr[T any](choice *T, usual T) T {
	if choice == nil {
		return usual
	}
	return *choice
}
