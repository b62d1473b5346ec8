package plan

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/featurefile"
	"pupil/storage"
	"pupil/storage/npy"
)

// This file holds what making a job does differently if the teacher is a file of features.

// featuresFile is the job's own copy of the rows that it uses, which names them by the packed images' checksums.
const featuresFile = "teacher/features.npy"

// fileTeacher is the user's file, until the job has its copy.
type fileTeacher struct {
	*featurefile.File
	rows map[string]int // by the images' origins
}

// fileUpdateAdvice says how to continue a student with a file of features.
const fileUpdateAdvice = "to learn from features of the old and the new images, run `pupil train ALL_IMAGES NEW_FOLDER --teacher FEATURES.npy --start-from OLD_STUDENT`"

// openTeacher opens the teacher that the user has named; nil: there is none yet.
func (v *surveyor) openTeacher(ctx context.Context) (*recipe.Model, error) {
	switch {
	case v.Detections && v.Update != nil:
		return nil, usage.Errorf("--teacher: an update needs a network or none, not a detector's results; %s", detectionsUpdateAdvice)
	case v.Detections: // they are read with the images
		return nil, nil
	case !npy.Named(v.Teacher):
		return v.models.open(ctx, "--teacher", v.Teacher, "teacher")
	case v.Update != nil:
		return nil, usage.Errorf("--teacher: an update needs a network or none, not a file of features; %s", fileUpdateAdvice)
	case v.Classes != nil:
		return nil, usage.Errorf("--classes needs a teacher that reads text, but %s is a file of features; "+
			"put a few images of each class in a folder named after it, and the others in --unlabelled", v.Teacher)
	}
	if v.sample { // the run reads the file where it is
		name, width, err := featurefile.Describe(ctx, v.Teacher)
		return &recipe.Model{Location: v.Teacher, Architecture: name, Features: width}, fileError(ctx, err)
	}
	if err := v.openFile(ctx); err != nil {
		return nil, err
	}
	return &recipe.Model{Location: featuresFile, Architecture: v.file.Name, Features: v.file.Width}, nil
}

func (v *surveyor) openFile(ctx context.Context) error {
	f, err := featurefile.Open(ctx, v.Teacher)
	v.file = &fileTeacher{File: f}
	return fileError(ctx, err)
}

// fileError marks what is the fault of the user's file.
func fileError(ctx context.Context, err error) error {
	if errors.Is(err, storage.ErrUnavailable) || ctx.Err() != nil {
		return fmt.Errorf("--teacher: %w", errors.Join(err, ctx.Err()))
	} else if err != nil {
		return usage.Errorf("--teacher: %w", err)
	}
	return nil
}

// listFile adds the file to the listing, after the images.
func (v *surveyor) listFile() {
	v.listing = fmt.Sprintf("%x", sha256.Sum256([]byte(v.listing+v.file.Digest)))
}

// pairRows finds the images' rows, and leaves out the images to train on that have none. It returns the unlabelled ones that remain.
func (v *surveyor) pairRows(parts dataset.Parts, unlabelled []dataset.Image) ([]dataset.Image, error) {
	if v.file == nil {
		return unlabelled, nil
	}
	if v.traits().Dense {
		return nil, usage.Errorf("--teacher: %s has features of whole images, but %s need those of each patch; name a network, or leave out --teacher", v.Teacher, v.task)
	}
	v.listFile()
	main, lists := parts[0], [][]dataset.Image{parts[0].Images, unlabelled}
	for _, s := range parts[1:] {
		lists = append(lists, s.Images)
	}
	var origins []string
	for _, images := range lists {
		for _, image := range images {
			origins = append(origins, image.Origin)
		}
	}
	p, err := v.file.Pair(origins)
	if err != nil {
		return nil, err
	}
	learned := len(main.Images) + len(unlabelled)
	if err := requireRows(p, main, learned); err != nil {
		return nil, usage.Errorf("--teacher: %w", err)
	}
	v.file.rows = make(map[string]int, len(origins))
	for i, origin := range origins {
		if row, ok := p.Row(i); ok {
			v.file.rows[origin] = row
		} else if i < learned {
			v.leaveOut(origin, p.Reason(i))
		}
	}
	v.explain(fmt.Sprintf("%s has %d features for each of %d images", v.file.Name, v.file.Width, len(v.file.rows)))
	for _, text := range slices.Concat(p.Explain(0, learned, "Such images are left out"),
		p.Explain(learned, len(origins), "Such held-out images measure only the student"), p.Ignored()) {
		v.warn("%s", text)
	}
	lacks := func(image dataset.Image) bool { _, ok := v.file.rows[image.Origin]; return !ok }
	main.Images = slices.DeleteFunc(main.Images, lacks)
	return slices.DeleteFunc(unlabelled, lacks), nil
}

// requireRows refuses a file that lacks most of the source's images or of the unlabelled ones that follow them, or all of a class.
func requireRows(p *featurefile.Pairing, s *dataset.Source, learned int) error {
	if err := p.Require(0, len(s.Images), "image"); err != nil {
		return err
	}
	if err := p.Require(len(s.Images), learned, "unlabelled image"); err != nil {
		return err
	}
	taught := map[int]bool{}
	for i, image := range s.Images {
		_, ok := p.Row(i)
		taught[image.Label] = taught[image.Label] || ok
	}
	for i, image := range s.Images {
		if image.Label >= 0 && !taught[image.Label] {
			return fmt.Errorf("no image of the class %s has features, such as %q: %s; add their features and names to the two files, or remove the class",
				plain.Text(s.Classes[image.Label]), image.Origin, p.Reason(i))
		}
	}
	return nil
}

// keepRows copies the rows of the images that were read into the job's folder. Their order is the images', so the file's own does not matter.
func (v *surveyor) keepRows(ctx context.Context) (err error) {
	if v.file == nil {
		return nil
	}
	var rows []int
	var sums []string
	all, known := &v.all, map[string]bool{}
	for i, image := range all.Images {
		sum := all.Pictures[i].Sum
		if row, ok := v.file.rows[image.Origin]; ok && !known[sum] {
			known[sum], rows, sums = true, append(rows, row), append(sums, sum)
		}
	}
	if v.given.model.SHA256, err = v.file.Save(ctx, v.work.create(featuresFile), rows, sums); err != nil {
		return fmt.Errorf("--teacher: copy the features into the job folder: %w", err)
	}
	return nil
}

// checkOldFile deals with an update whose old teacher was a file, which has no rows for new images.
func (v *surveyor) checkOldFile() error {
	t := v.update.teacher()
	switch {
	case t == nil || !npy.Named(t.Model) || v.Teacher != "":
		return nil
	case t.Head.Detect:
		v.warn("continuing without the old teacher, a detector's results that lack the new images; %s", detectionsUpdateAdvice)
		return nil
	case v.update.parent.Extractor():
		return usage.Errorf("the student has learned a file of features, which has none for new images; %s", fileUpdateAdvice)
	}
	v.warn("continuing without the old teacher, a file of features that has none for new images; %s", fileUpdateAdvice)
	return nil
}
