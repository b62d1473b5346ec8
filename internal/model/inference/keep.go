package inference

import (
	"cmp"

	"pupil/internal/base/usage"
	"pupil/internal/learn/unsure"
	"pupil/internal/model"
	"pupil/storage/diskcache"
)

// DefaultKeepSize is the usual Keeping.Size.
const DefaultKeepSize = "1GB"

// Keeping says where the images that go to a cascade's teacher are kept, and those from another site. A nil pointer is a choice that was not made.
type Keeping struct {
	Folder *string // nil: nothing is kept
	Size   *string // of that folder, such as 500MB; nil: DefaultKeepSize
}

// Keepers share the folder of a Keeping. Each is nil unless the model has such images to keep.
type Keepers struct {
	Unsure *unsure.Keeper // of the images that go to a cascade's teacher
	Site   *unsure.Keeper // of a fair sample of the images from another site
}

// Open returns the keepers for a classifier, which may be nil. faces says that the networks get the faces in the images.
func (k Keeping) Open(classifier *model.Classifier, faces bool, warn func(text string)) (keepers Keepers, err error) {
	size := *cmp.Or(k.Size, new(DefaultKeepSize))
	limit, err := diskcache.ParseSize(size)
	switch {
	case k.Folder == nil && k.Size == nil:
		return keepers, nil
	case k.Folder == nil:
		return keepers, usage.Errorf("--keep-size has no effect without --keep-unsure; add that, or leave it out")
	case err != nil || limit == 0:
		return keepers, usage.Errorf("--keep-size is %q; give a size above 0, such as 500MB or 20GB", size)
	case classifier == nil || classifier.Cascade() == nil && classifier.Sites == nil:
		return keepers, usage.Errorf("--keep-unsure has nothing to keep, since this model is no cascade and cannot notice another site; " +
			"leave it out, or let the student of an older run notice one with pupil eval RUN --write")
	case faces:
		return keepers, usage.Errorf("--keep-unsure keeps whole images, but this model sees only their faces; leave it out")
	case classifier.Cascade() == nil:
		keepers.Site, err = unsure.Open(*k.Folder, limit, "", warn)
		return keepers, err
	}
	teacher, err := classifier.Cascade().Origin()
	if err != nil {
		return keepers, err
	}
	if keepers.Unsure, err = unsure.Open(*k.Folder, limit, unsure.Teacher(teacher), warn); err != nil {
		return keepers, err
	}
	if keepers.Unsure.Classes = classifier.Classes; classifier.Sites != nil {
		keepers.Site = keepers.Unsure.Split()
	}
	return keepers, nil
}
