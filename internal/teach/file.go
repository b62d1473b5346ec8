package teach

import "pupil/internal/model"

// has reports whether an image's features can be read.
func (x *Extractor) has(image int) bool {
	if file := x.teacher.File(); file != nil {
		return file.Has(x.keys[image])
	}
	return x.store.Has(image)
}

// lookUp is compute for a file of features, whose images all count as cached.
func (x *Extractor) lookUp(numbers []int, done func(image int, r model.Result) error) error {
	for _, image := range numbers {
		r := model.Result{Cached: true}
		if !x.has(image) {
			r.Broken = model.ErrNoRow
		}
		if err := done(image, r); err != nil {
			return err
		}
	}
	return nil
}
