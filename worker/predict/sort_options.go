package predict

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/source"
	"pupil/internal/data/video"
	"pupil/internal/learn/confidence"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/storage/location"
	"pupil/worker/predict/filing"
)

// Sorting says how predictions are applied to the images' files.
type Sorting struct {
	filing.Options
	Folder    string // to sort the files into; "": none
	Copy      bool   // as without Link and Move
	Move, XMP bool   // remove the originals; write keywords

	// Answers are unsure below MinConfidence, or below the confidence at which held-out images reached MinPrecision. Both may be nil.
	MinPrecision, MinConfidence *float64
}

// touchesFiles reports whether the images must be files of this machine.
func (s *Sorting) touchesFiles() bool { return s.Folder != "" || s.XMP }

func (s *Sorting) validate(inputs []string) error {
	info, err := os.Stat(s.Folder)
	switch {
	case s.Folder == "" && (s.Copy || s.Link || s.Move || s.Resort):
		return usage.Errorf("--copy, --link, --move and --resort need --sort FOLDER")
	case s.Copy && (s.Move || s.Link):
		return usage.Errorf("give either --copy, or --link or --move")
	case strings.HasPrefix(s.Folder, "-") || strings.Contains(s.Folder, "://") || err == nil && !info.IsDir():
		return usage.Errorf("--sort is %q; give a local folder, such as sorted/", location.Redact(s.Folder))
	case s.MinPrecision != nil && s.MinConfidence != nil:
		return usage.Errorf("give either --min-precision or --min-confidence")
	case s.MinPrecision != nil && !(*s.MinPrecision > 0 && *s.MinPrecision < 1):
		return usage.Errorf("--min-precision is %v; it must be above 0 and below 1, such as 0.98", *s.MinPrecision)
	case s.MinConfidence != nil && !(*s.MinConfidence >= 0 && *s.MinConfidence <= 1):
		return usage.Errorf("--min-confidence is %v; it must be 0 to 1", *s.MinConfidence)
	}
	for _, input := range inputs {
		if s.touchesFiles() && (input == "-" || strings.Contains(input, "://") || source.IsTar(input) && !inference.IsFolder(input)) {
			return notAFile(input)
		}
	}
	s.Link = s.Link || s.Move // the original will be gone
	return nil
}

// isCard reports whether the only input is a camera's card, whose folders are no classes.
func isCard(inputs []string) bool {
	return len(inputs) == 1 && (filepath.Base(inputs[0]) == "DCIM" || inference.IsFolder(filepath.Join(inputs[0], "DCIM")))
}

func notAFile(name string) error {
	if video.IsURL(name) {
		name = video.Redact(name)
	} else if name == "-" {
		name = "standard input"
	}
	return usage.Errorf("--sort and --xmp need the paths of image files, and %s is not one; unpack or save the images to a folder first, or use --csv", location.Redact(name))
}

// leastConfidence returns the confidence below which a label is unsure, and what is known about it.
func (p *run) leastConfidence() (least float64, evidence string, err error) {
	s, t, record := p.Sorting, p.predictor.Task(), p.predictor.Classifier.Confidence
	if record.Answers() == 0 {
		evidence = "the precision of these answers is unknown; pupil calibrate measures it on new labelled images"
	}
	switch _, tempered := t.(task.Temperable); {
	case s.MinPrecision != nil && p.Threshold != nil && !t.Traits().ByClass:
		return 0, "", usage.Errorf("--min-precision holds for the student's own thresholds; leave out --threshold")
	case s.MinPrecision != nil:
		return reachPrecision(record, *s.MinPrecision)
	case s.MinConfidence != nil || t.Traits().Dense:
		return valueOr(s.MinConfidence, 0), evidence, nil
	case tempered && record.Calibrated():
		return 0.8, evidence, nil
	}
	return 0.5, evidence, nil
}

// reachPrecision refuses a precision that the held-out images do not support.
func reachPrecision(r *confidence.Record, precision float64) (least float64, evidence string, err error) {
	if r.Answers() == 0 {
		return 0, "", usage.Errorf("--min-precision: this classifier's precision was not measured on held-out images; " +
			"measure it with pupil calibrate, or use --min-confidence, which promises no precision")
	}
	cut, ok := r.Reach(precision)
	if !ok {
		return 0, "", usage.Errorf("--min-precision is %v, but the %s for held-out images support at most %v, for %.0f%% of them; %[1]v takes at least %.0[5]f "+
			"confident answers without a mistake; ask for less, or give more labelled images to pupil calibrate", precision, plural.Count(r.Answers(), "answer"),
			math.Floor(1000*cut.Precision())/1000, 100*float64(cut.Answers)/float64(r.Answers()), math.Ceil(precision/(1-precision)-1e-6))
	}
	low, high := r.Interval(cut)
	return cut.Confidence, fmt.Sprintf("on held-out images, %d of %d answers were that sure, and %d of these were right; "+
		"for similar images of known classes, expect a precision of %.1f to %.1f%%",
		cut.Answers, r.Answers(), cut.Right, 100*low, 100*high), nil
}
