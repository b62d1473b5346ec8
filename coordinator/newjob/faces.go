package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"pupil/coordinator/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/learn/face"
	"pupil/internal/learn/facecrop"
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
	asked := host.now()
	finder, err := face.OpenFinder(ctx, m.FaceFinder, m.Notice)
	if m.began = m.began.Add(host.now().Sub(asked)); err != nil {
		return err
	}
	parts, err := m.openFaces(ctx)
	if err != nil {
		return err
	}
	if m.inputs.crops, err = os.CreateTemp(m.work, "faces"); err != nil {
		return err
	}
	c := crops{cropper: &facecrop.Cropper{Finder: finder, Size: w.Teacher.Size, Landmarks: w.Teacher.Landmarks}, file: m.inputs.crops}
	for _, s := range parts {
		c.images = append(c.images, s.Images...)
	}
	bar := m.Progress("finding faces", "images")
	c.progress = bar.Set
	err = c.find(ctx, m)
	if bar.Close(); err != nil {
		return err
	}
	first := 0
	for i, s := range parts {
		end := first + len(s.Images)
		parts[i] = &dataset.Source{Place: s.Place, Split: s.Split, Layout: s.Layout, Classes: s.Classes, Images: slices.Concat(c.faces[first:end]...), Refused: s.Refused}
		for ; first < end; first++ {
			if c.reasons[first] != "" {
				m.result.LeftOut = append(m.result.LeftOut, LeftOut{c.images[first].Origin, c.reasons[first]})
			}
		}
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
