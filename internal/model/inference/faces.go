package inference

import (
	"cmp"
	"context"
	"fmt"

	"pupil/augment"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
)

// FaceChoice is what the user has said about faces.
type FaceChoice struct {
	Wanted *bool  // whether faces are found and aligned; nil: the gallery, the head or the model decides
	Finder string // file or URL; "": the gallery's own, or else the default
}

// ErrNoFaces refuses a face finder that nothing would use.
var ErrNoFaces = usage.Errorf("--face-finder requires a gallery of faces; create one with pupil enroll --faces")

// OpenFinder opens the face finder in a file, or else that of a gallery, which may be nil, or else the default.
func (c Console) OpenFinder(ctx context.Context, file string, of *gallery.Faces) (*face.Finder, error) {
	if file == "" && of != nil && of.FinderFile != "" {
		return face.NewFinder([]byte(of.FinderFile))
	}
	finder, err := yunet.Open(ctx, file, c.Say)
	if err == nil && of != nil && of.Finder != finder.Digest() {
		c.Note("the gallery was created with another file of the face finder, whose points may differ a little")
	}
	return finder, err
}

// OpenSearch returns the search that aligns faces for a model, in the way of its gallery if that is not nil.
func (c Console) OpenSearch(ctx context.Context, m *model.Model, finder string, of *gallery.Faces) (s *face.Search, err error) {
	s = new(face.Search)
	switch {
	case m.Dense() || m.Config.Transformer.Query > 0:
		return nil, usage.Errorf("--faces does not apply to a model for masks or boxes; leave it out")
	case of != nil:
		s.Landmarks = of.Landmarks
	default:
		s.Landmarks = m.Landmarks()
	}
	if of == nil && len(m.Config.Landmarks) == 0 {
		c.Note(`the model's config.json has no "landmarks", so faces are aligned as for ArcFace and SFace; ` +
			"a model that expects other points, or was not trained on faces, will make more mistakes")
	}
	if s.Finder, err = c.OpenFinder(ctx, finder, of); err != nil {
		return nil, err
	}
	return s, nil
}

// Expects reports whether a model is to get aligned faces. The user decides that, or else the head, which may be nil, or else the model's landmarks.
func (f FaceChoice) Expects(m *model.Model, h *model.Head) bool {
	if f.Wanted != nil {
		return *f.Wanted
	}
	return m.ExpectsFaces(h)
}

// FindFaces decides for every command whether some images are searched for faces, and sets the Runner's Search. The head may be nil.
func (r *Runner) FindFaces(ctx context.Context, m *model.Model, h *model.Head, sets ...*images.Set) (err error) {
	r.Search = nil
	asked := r.Faces.Wanted != nil
	if !r.Faces.Expects(m, h) {
		if !asked && r.Faces.Expects(m, nil) {
			r.Note("the model expects aligned faces, but its head was fitted to images as they were; if those were aligned, add --faces, and else fit it again")
		}
		return nil
	}
	side := 0
	if !asked && r.Faces.Finder == "" {
		side = commonSide(ctx, sets)
	}
	if side == m.Config.Size {
		r.Note(fmt.Sprintf("the images have the model's %d x %[1]d pixels, so they are taken for aligned faces; if they are not, add --faces", side))
		return nil
	}
	switch r.Search, err = r.OpenSearch(ctx, m, r.Faces.Finder, nil); {
	case err == nil || asked || ctx.Err() != nil:
		return err
	case side > 0:
		r.Say(fmt.Sprintf("warning: the images are squares of one size, and are taken for aligned faces, since %v", err))
		return nil
	}
	return fmt.Errorf("the model expects aligned faces, but %w; if the images are aligned already, add --faces=false", err)
}

// FindLargestFace is FindFaces for a command that needs one answer for each image.
func (r *Runner) FindLargestFace(ctx context.Context, m *model.Model, h *model.Head, sets ...*images.Set) error {
	err := r.FindFaces(ctx, m, h, sets...)
	if r.Search != nil {
		r.Search.Largest = true
	}
	return err
}

// commonSide returns the side of the first images of all sets if they are squares of one size, as aligned faces are, and else 0.
func commonSide(ctx context.Context, sets []*images.Set) (side int) {
	const enough = 200
	for _, set := range sets {
		if set.Count < 0 { // a tar file may come through a pipe
			return 0
		}
		read := 0
		for item, err := range set.All(ctx) {
			if read++; err != nil || read > enough {
				break
			}
			data, _ := item.Read(ctx) // the stream reports a broken image
			if _, width, height, err := augment.Describe(data); err == nil {
				if side = cmp.Or(side, width); width != side || height != side {
					return 0
				}
			}
		}
	}
	return side
}
