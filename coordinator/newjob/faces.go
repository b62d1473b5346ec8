package newjob

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"math"
	"os"
	"path"
	"slices"
	"sync"
	"time"

	"pupil/augment"
	"pupil/coordinator/recipe"
	"pupil/internal/base/parallel"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/learn/face"
	"pupil/storage/dataset"
)

// openFaceTeacher gives a job for faces its teacher, which says where the eyes, the nose and the mouth belong.
func (m *maker) openFaceTeacher(ctx context.Context, w *recipe.Requirements) (err error) {
	switch {
	case m.Teacher == None || m.Classes != nil || m.Task != "":
		return usage.Errorf("with --faces the student learns a teacher's features, and no labels; remove --teacher none, --classes and --task")
	case m.Teacher == "":
		m.Notice("the teacher is " + face.SFace + "; licence: Apache-2.0")
		if w.Teacher, err = m.open(ctx, "the teacher", face.SFace, ""); err != nil {
			return fmt.Errorf("%w; download its ONNX file, or that of another network for faces, and pass it to --teacher", err)
		}
	}
	if w.Faces = true; len(w.Teacher.Landmarks) == 0 {
		return usage.Errorf("--faces needs a teacher for faces, whose config.json has landmarks; see docs/faces.md")
	}
	return nil
}

// openFaces finds the images of a job for faces. Only a val or test split keeps its labels, which name people.
func (m *maker) openFaces(ctx context.Context) (dataset.Parts, error) {
	o := dataset.SourceOptions{Labels: m.Labels, Columns: m.Columns, Assume: m.Assume}
	parts, err := m.openImages(ctx, m.Pictures, o)
	if errors.Is(err, usage.Err) && m.Labels == "" { // a heap may have any folders
		o.Labels = dataset.LabelsNone
		parts, err = m.openImages(ctx, m.Pictures, o)
	}
	if err != nil {
		return nil, err
	}
	heap := parts[0]
	if len(heap.Classes) > 0 && len(parts) == 1 {
		m.Notice("the student learns from its teacher, so the images' labels are not used; to measure it on named people, put them in a folder test next to train")
	}
	for i, image := range heap.Images {
		if image.Label >= 0 {
			heap.Images[i].Name = path.Join(heap.Classes[image.Label], image.Name)
		}
		heap.Images[i].Label, heap.Images[i].Target = -1, ""
	}
	heap.Classes, heap.Task = nil, ""
	for _, s := range parts {
		m.warnOtherFiles(s)
	}
	if m.Unlabelled != "" {
		more, err := m.openUnlabelled(ctx)
		if err != nil {
			return nil, err
		}
		heap.Images, heap.Refused = append(heap.Images, more.Images...), append(heap.Refused, more.Refused...)
	}
	return parts, nil
}

// packFaces packs the faces of the images, aligned for the teacher.
func (m *maker) packFaces(ctx context.Context, w *recipe.Requirements) error {
	if err := m.openFaceTeacher(ctx, w); err != nil {
		return err
	}
	asked := time.Now()
	finder, err := face.OpenFinder(ctx, m.FaceFinder, m.Notice)
	if m.began = m.began.Add(time.Since(asked)); err != nil {
		return err
	}
	parts, err := m.openFaces(ctx)
	if err != nil {
		return err
	}
	if m.inputs.crops, err = os.CreateTemp(m.work, "faces"); err != nil {
		return err
	}
	c := cropper{finder: finder, teacher: w.Teacher, file: m.inputs.crops}
	for i, s := range parts {
		bar := m.Progress("finding faces", "images")
		var without []LeftOut
		parts[i], without, err = c.crop(ctx, s, bar.Set)
		if bar.Close(); err != nil {
			return err
		}
		m.result.LeftOut = append(m.result.LeftOut, without...)
		text := fmt.Sprintf("%s in %s", plural.Count(len(parts[i].Images), "face"), plural.Count(len(s.Images), "image"))
		if n := len(s.Classes); n > 0 {
			text += fmt.Sprintf(" of %d named %s", n, plural.Word(n, "person", "people"))
		}
		if len(parts[i].Images) == 0 {
			return usage.Errorf("no face was found in %s", cmp.Or(s.Split, s.Place))
		}
		m.Notice(cmp.Or(s.Split, "found") + ": " + text)
	}
	if err := m.applyLimits(w, 0); err != nil {
		return err
	}
	return m.packAll(ctx, parts, nil, w)
}

// cropper cuts aligned faces out of images, and keeps them in a file.
type cropper struct {
	finder  *face.Finder
	teacher *recipe.Model

	mu   sync.Mutex // for the fields below
	file *os.File
	size int64
}

// crop returns a source with the faces of another, and the images that gave none. An image with a label gives its largest face, and any other image all of its faces.
func (c *cropper) crop(ctx context.Context, s *dataset.Source, progress func(done, total int)) (_ *dataset.Source, without []LeftOut, _ error) {
	faces, errs, done := make([][]dataset.Image, len(s.Images)), make([]error, len(s.Images)), 0
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	_ = parallel.ForContext(ctx, len(s.Images), system.Cores(), func(i int) { // its error is the cause below
		if faces[i], errs[i] = c.facesOf(ctx, s.Images[i]); errs[i] != nil && !errors.Is(errs[i], dataset.ErrImage) {
			cancel(fmt.Errorf("%s: %w", s.Images[i].Origin, errs[i]))
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		done++
		progress(done, len(s.Images))
	})
	out := &dataset.Source{Place: s.Place, Split: s.Split, Layout: s.Layout, Classes: s.Classes, Images: slices.Concat(faces...), Refused: s.Refused}
	for i, err := range errs {
		if err != nil {
			without = append(without, LeftOut{s.Images[i].Origin, err.Error()})
		}
	}
	return out, without, context.Cause(ctx)
}

// unusable is a dataset.ErrImage with a message of its own.
type unusable struct{ error }

func (unusable) Is(target error) bool { return target == dataset.ErrImage }

func (c *cropper) facesOf(ctx context.Context, image dataset.Image) (crops []dataset.Image, err error) {
	const leastEyes = 10 // pixels between them; a smaller face shows too little of who it is
	data, err := image.Read(ctx)
	if err != nil {
		return nil, err
	}
	photo, err := augment.Decode(data, 3)
	if err != nil {
		return nil, unusable{err}
	}
	found, err := c.finder.Find(photo)
	if errors.Is(err, face.ErrCrowd) {
		return nil, unusable{err}
	} else if err != nil {
		return nil, err
	}
	for _, f := range found {
		if math.Hypot(f.Points[1][0]-f.Points[0][0], f.Points[1][1]-f.Points[0][1]) < leastEyes || image.Label >= 0 && len(crops) > 0 {
			continue
		}
		crop, err := c.keep(image, face.Align(photo, f, [5][2]float64(c.teacher.Landmarks), c.teacher.Size))
		if err != nil {
			return nil, err
		}
		if len(crops) > 0 {
			crop.Name = fmt.Sprintf("%s#%d", image.Name, len(crops)+1)
		}
		crops = append(crops, crop)
	}
	switch {
	case len(found) == 0:
		return nil, unusable{errors.New("no face was found")}
	case len(crops) == 0:
		return nil, unusable{errors.New("its faces are too small")}
	}
	return crops, nil
}

// keep appends a face to the file, and returns the image that reads it from there.
func (c *cropper) keep(image dataset.Image, aligned *augment.Image) (dataset.Image, error) {
	var encoded bytes.Buffer
	if err := jpeg.Encode(&encoded, aligned.Drawn(aligned.Width, aligned.Height), &jpeg.Options{Quality: 95}); err != nil {
		return image, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	at, size := c.size, encoded.Len()
	c.size += int64(size)
	_, err := c.file.WriteAt(encoded.Bytes(), at)
	return image.WithContent(func(context.Context) ([]byte, error) {
		data := make([]byte, size)
		_, err := c.file.ReadAt(data, at)
		return data, err
	}), err
}
