package export

import (
	"errors"
	"fmt"
	"slices"

	"pupil/internal/net/encode"
)

// None is the name of the class for images of something else, whose output encode.Novelty is above 1. See Config.Detector.
const None = "none"

var errNoneClass = errors.New("only ONNX and TensorFlow Lite support novelty as a class; use --novelty output")

func (c *Config) refusal() encode.Refusal {
	return encode.Refusal{Detector: c.Detector, Class: c.NoneClass}
}

// checkDetector takes the width of the network's features.
func (c *Config) checkDetector(width int) error {
	switch {
	case c.Detector == nil && c.NoneClass:
		return fmt.Errorf("export: the class %s needs a detector", None)
	case c.Detector == nil:
		return nil
	case !c.Own && c.Head == nil:
		return errors.New("export: a detector needs a classifier")
	case c.Detector.Width != width:
		return fmt.Errorf("export: a detector of %d features for a network of %d", c.Detector.Width, width)
	case c.form.photoPrism && !c.NoneClass:
		return errors.New("PhotoPrism reads only one output; use --novelty class")
	case c.NoneClass && slices.Index(c.Classes(), None) < len(c.Classes())-1:
		return fmt.Errorf("the classifier already has a class %s; use --novelty output", None)
	}
	return nil
}
