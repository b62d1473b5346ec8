package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"sync"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/source"
	"pupil/internal/learn/face"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/learn/facecrop"
)

// readFaces surveys the faces in the images, aligned for the teacher, in place of the images themselves.
func (v *surveyor) readFaces(ctx context.Context) error {
	if err := v.openFaceTeacher(ctx); err != nil {
		return err
	}
	if err := v.considerShrinking(ctx); err != nil {
		return err
	}
	resume := v.budget.pause()
	finder, err := yunet.Open(ctx, v.FaceFinder, v.notice)
	if resume(); err != nil {
		return err
	}
	cropper := &facecrop.Cropper{Finder: finder, Size: v.given.model.Size, Landmarks: v.given.model.Landmarks}
	var photographs dataset.Parts
	faces, err := v.openCopies(ctx, cropper, func() (err error) {
		photographs, err = v.openPhotographs(ctx)
		return err
	})
	if faces != nil {
		v.dropLabels(faces)
		v.listing = "" // this machine has not seen the photographs
	} else if err == nil {
		faces, err = v.cutFaces(ctx, cropper, photographs)
	}
	if err != nil {
		return err
	}
	if v.shortlist, err = v.withinLimits(v.survey, 0); err != nil {
		return err
	}
	return v.readAll(ctx, faces, nil)
}

// openFaceTeacher gives a job for faces its teacher, which says where the eyes, the nose and the mouth belong.
func (v *surveyor) openFaceTeacher(ctx context.Context) (err error) {
	switch {
	case v.Teacher == None || v.Classes != nil || v.Task != "":
		return usage.Errorf("with --faces the student learns a teacher's features, and no labels; remove --teacher none, --classes and --task")
	case v.Teacher == "":
		v.notice("the teacher is " + face.SFace + "; licence: Apache-2.0")
		if v.given.model, err = v.models.open(ctx, "the teacher", face.SFace, ""); err != nil {
			return fmt.Errorf("%w; download its ONNX file, or that of another network for faces, and pass it to --teacher", err)
		}
	}
	if v.faces = true; len(v.given.model.Landmarks) == 0 {
		return usage.Errorf("--faces needs a teacher for faces, whose config.json has landmarks; see docs/faces.md")
	}
	return nil
}

// openPhotographs finds the images of a job for faces.
func (v *surveyor) openPhotographs(ctx context.Context) (dataset.Parts, error) {
	o := source.Options{Labels: v.Labels, Columns: v.Columns, Assume: v.Assume}
	parts, err := v.openImages(ctx, v.Pictures, o)
	if errors.Is(err, usage.Err) && v.Labels == "" { // a heap may have any folders
		o.Labels = source.None
		parts, err = v.openImages(ctx, v.Pictures, o)
	}
	if err != nil {
		return nil, err
	}
	heap := parts[0]
	v.dropLabels(parts)
	for _, s := range parts {
		v.warnOtherFiles(s)
	}
	if v.Unlabelled != "" {
		more, err := v.openUnlabelled(ctx)
		if err != nil {
			return nil, err
		}
		heap.Images, heap.Refused = append(heap.Images, more.Images...), append(heap.Refused, more.Refused...)
	}
	return parts, nil
}

// dropLabels takes the labels off the images to train on. A val or test split keeps its own, which name people.
func (v *surveyor) dropLabels(parts dataset.Parts) {
	heap := parts[0]
	if len(heap.Classes) > 0 && len(parts) == 1 {
		v.notice("the student learns from its teacher, so the images' labels are not used; to measure it on named people, put them in a folder test next to train")
	}
	unlabel(heap)
}

// unlabel takes the labels off a source's images, whose names stay distinct.
func unlabel(heap *dataset.Source) {
	for i, image := range heap.Images {
		if image.Label >= 0 {
			heap.Images[i].Name = path.Join(heap.Classes[image.Label], image.Name)
		}
		heap.Images[i].Label, heap.Images[i].Target = -1, ""
	}
	heap.Classes, heap.Task = nil, ""
}

// cutFaces replaces the photographs of each split by their faces.
func (v *surveyor) cutFaces(ctx context.Context, cropper *facecrop.Cropper, parts dataset.Parts) (_ dataset.Parts, err error) {
	if v.crops, err = os.CreateTemp(string(v.work), "faces"); err != nil {
		return nil, err
	}
	var photographs []dataset.Image
	for _, s := range parts {
		photographs = append(photographs, s.Images...)
	}
	bar := v.Progress("finding faces", "images")
	c := newCrops(cropper, photographs, v.crops, bar.Set)
	err = v.executor.findFaces(ctx, c)
	if bar.Close(); err != nil {
		return nil, err
	}
	first := 0
	for i, s := range parts {
		end := first + len(s.Images)
		parts[i] = &dataset.Source{Place: s.Place, Split: s.Split, Layout: s.Layout, Classes: s.Classes, Images: slices.Concat(c.faces[first:end]...), Refused: s.Refused}
		for ; first < end; first++ {
			if c.reasons[first] != "" {
				v.leaveOut(c.images[first].Origin, c.reasons[first])
			}
		}
		text := fmt.Sprintf("%s in %s", plural.Count(len(parts[i].Images), "face"), plural.Count(len(s.Images), "image"))
		if n := len(s.Classes); n > 0 {
			text += fmt.Sprintf(" of %d named %s", n, plural.Word(n, "person", "people"))
		}
		if len(parts[i].Images) == 0 {
			return nil, usage.Errorf("no face was found in %s", cmp.Or(s.Split, s.Place))
		}
		v.notice(cmp.Or(s.Split, "found") + ": " + text)
	}
	return parts, nil
}

// crops keeps the faces of a job's images in a file.
type crops struct {
	cropper  *facecrop.Cropper
	images   []dataset.Image
	progress func(done, total int)

	mu      sync.Mutex // for the fields below
	file    *os.File
	size    int64
	faces   [][]dataset.Image // by image
	reasons []string          // why an image has none
	done    int
}

func newCrops(cropper *facecrop.Cropper, images []dataset.Image, file *os.File, progress func(done, total int)) *crops {
	return &crops{cropper: cropper, images: images, file: file, progress: progress, faces: make([][]dataset.Image, len(images)), reasons: make([]string, len(images))}
}

// find finds the faces of the images before end that have no result yet.
func (c *crops) find(ctx context.Context, end int) error {
	var numbers []int
	var images []dataset.Image
	for i, image := range c.images[:end] {
		if c.faces[i] == nil && c.reasons[i] == "" {
			numbers, images = append(numbers, i), append(images, image)
		}
	}
	c.report(end - len(images))
	return c.cropper.Crop(ctx, images, system.Threads(), func(i int, r facecrop.Result) error {
		defer c.advance()
		return c.keep(numbers[i], r)
	})
}

func (c *crops) report(done int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = done
	c.progress(c.done, len(c.images))
}

func (c *crops) advance() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done++
	c.progress(c.done, len(c.images))
}

// keep appends the faces of an image to the file, from which they are read later.
func (c *crops) keep(image int, r facecrop.Result) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	faces := r.Images(c.images[image])
	for i := range faces {
		at, size := c.size, len(r.Faces[i])
		if _, err := c.file.WriteAt(r.Faces[i], at); err != nil {
			return err
		}
		c.size += int64(size)
		faces[i] = faces[i].WithContent(func(context.Context) ([]byte, error) {
			data := make([]byte, size)
			_, err := c.file.ReadAt(data, at)
			return data, err
		})
	}
	c.faces[image], c.reasons[image] = faces, r.Reason
	return nil
}
