package plan

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"pupil/augment/filetype"
	"pupil/coordinator/plan/lineage"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/duplicate"
)

// NothingNew is the error of an update that has nothing to learn. No job is made.
type NothingNew struct {
	Student string // the folder of the one that would have been continued
	Known   int    // as in Changes
}

func (n *NothingNew) Error() string {
	if n.Known == 0 {
		return fmt.Sprintf("there are no images, so %s stays as it is", n.Student)
	}
	return fmt.Sprintf("%s already has these %s and their labels, so it stays as it is; to train it further anyway, or with other flags, give --minutes",
		n.Student, plural.Count(n.Known, "image"))
}

// holdsNothing reports whether a place is a folder with at most other folders and hidden files in it. Any other file may be an image that cannot be read.
func holdsNothing(place string) bool {
	return fs.WalkDir(os.DirFS(place), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case path != "." && filetype.Within(path):
			return nil
		case err == nil && !e.IsDir():
			return fs.ErrExist
		}
		return err
	}) == nil
}

// absorb takes the old student's images out of a source. If all that then remains of a grown collection is broken files, it leaves these out too.
func (v *surveyor) absorb(ctx context.Context, old *lineage.Merge, s *dataset.Source) error {
	bar := v.Progress("looking for new images", "images")
	given := len(s.Images)
	err := old.Absorb(ctx, s, bar.Set)
	bar.Close()
	readable := func(image dataset.Image) bool {
		data, err := image.Read(ctx)
		return err == nil && duplicate.Of(data) != nil
	}
	if n := len(s.Images); err == nil && n > 0 && n < given && !slices.ContainsFunc(s.Images, readable) {
		v.warn("left out: %s that cannot be read, such as %s", plural.Count(n, "file"), plain.Text(s.Images[0].Origin))
		s.Images = nil
	}
	return err
}
