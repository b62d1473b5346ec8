package inference

import (
	"cmp"

	"pupil/internal/base/usage"
	"pupil/internal/learn/unsure"
	"pupil/storage/diskcache"
	"pupil/worker/setup"
	"pupil/worker/student"
)

// DefaultKeepSize is the usual Keeping.Size.
const DefaultKeepSize = "1GB"

// Keeping says where the images that go to a cascade's teacher are kept. A nil pointer is a choice that was not made.
type Keeping struct {
	Folder *string // nil: nothing is kept
	Size   *string // of that folder, such as 500MB; nil: DefaultKeepSize
}

// OpenKeeper returns nil if nothing is to be kept. The classifier may be nil. faces says that the networks get the faces in the images.
func (k Keeping) OpenKeeper(classifier *student.Classifier, faces bool, warn func(text string)) (*unsure.Keeper, error) {
	size := *cmp.Or(k.Size, new(DefaultKeepSize))
	limit, err := diskcache.ParseSize(size)
	switch {
	case k.Folder == nil && k.Size == nil:
		return nil, nil
	case k.Folder == nil:
		return nil, usage.Errorf("--keep-size has no effect without --keep-unsure; add that, or leave it out")
	case err != nil || limit == 0:
		return nil, usage.Errorf("--keep-size is %q; give a size above 0, such as 500MB or 20GB", size)
	case classifier == nil || classifier.Cascade() == nil:
		return nil, usage.Errorf("--keep-unsure keeps the images that go to a cascade's teacher, but this model is no cascade; " +
			"leave it out, or make one with worker eval RUN --best=cascade")
	case faces:
		return nil, usage.Errorf("--keep-unsure keeps whole images, but this model sees only their faces; leave it out")
	}
	c := classifier.Cascade()
	view, err := setup.Plain(c.Teacher.Model.Config)
	if err != nil {
		return nil, err
	}
	s := c.Teacher.Model.State
	keeper, err := unsure.Open(*k.Folder, limit, unsure.Identify(c.Source, view.Config(), append([][]float32{s.Params}, s.Fixed...)...), warn)
	if err == nil {
		keeper.Classes = classifier.Classes
	}
	return keeper, err
}
