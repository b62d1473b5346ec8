package studio

import (
	"errors"
	"fmt"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// errKept says why the label that came with an image is not taken, although the image is.
var errKept = errors.New("the image was added, but not its boxes")

// takeBoxes writes the label that an uploaded image has come with.
func (p *Project) takeBoxes(s *dataset.Source, m dataset.Image, file string) error {
	objects, err := target.DecodeObjects(m.Target)
	if err != nil {
		return err
	}
	if objects.Unsought != nil || slices.ContainsFunc(objects.Boxes, func(b target.Box) bool { return b.Crowd }) {
		return fmt.Errorf("%w: YOLO files cannot mark crowds, or classes that nobody has looked for; `pupil train` reads the original", errKept)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.upload(func(e *edit) error {
		_, names, err := p.addBoxClasses(e, s.Classes...)
		if err != nil {
			return errors.New(err.Error()) // no ErrNotTaken, since every image would meet it
		}
		for i, b := range objects.Boxes {
			objects.Boxes[i].Class = names[slices.Index(s.Classes, b.Class)]
		}
		if err = p.writeBoxes(e, file, objects.Boxes, versionOf("")); errors.Is(err, ErrBusy) {
			return fmt.Errorf("%w: it has other boxes here, which stay", errKept)
		}
		return err
	})
}
