package identity

import (
	"context"

	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/storage/location"
)

// searchLike has the runner treat images as the entries of a gallery were treated.
func searchLike(ctx context.Context, r *inference.Runner, m *model.Model, g *gallery.Gallery, place string) (err error) {
	switch wanted := r.Faces.Wanted; {
	case wanted != nil && *wanted != (g.Faces != nil):
		return otherKind(g, place)
	case g.Faces != nil:
		r.Search, err = r.OpenSearch(ctx, m, r.Faces.Finder, g.Faces)
	case r.Faces.Expects(m, nil):
		r.Note("the model expects aligned faces, but the gallery takes images as they are; unless they are aligned already, enroll them into a new gallery")
	}
	return err
}

func otherKind(g *gallery.Gallery, place string) error {
	if g.Faces != nil {
		return usage.Errorf("%s is a gallery of faces, and cannot take whole images; give another --gallery", location.Redact(place))
	}
	return usage.Errorf("%s is a gallery of whole images, and cannot take faces; give another --gallery for --faces", location.Redact(place))
}

// chooseFaces decides whether the entries are of faces. The gallery is nil if it is new.
func (e *enrolment) chooseFaces(ctx context.Context, m *model.Model, g *gallery.Gallery, set *images.Set) (err error) {
	r := e.runner
	switch {
	case g != nil:
		err = searchLike(ctx, r, m, g, e.Gallery)
	case m.Config.Provenance != nil: // a student's gallery is of faces, whatever the images' size
		err = r.FindFaces(ctx, m, nil)
	default:
		err = r.FindFaces(ctx, m, nil, set)
	}
	if err == nil && r.Search == nil && r.Faces.Finder != "" {
		return inference.ErrNoFaces
	}
	return err
}

// mark makes a new gallery one of faces, if those are enrolled, and gives it the finder. Another process may have created the gallery meanwhile.
func (e *enrolment) mark(g *gallery.Gallery) error {
	search := e.runner.Search
	if g.Len() == 0 && g.Faces == nil && search != nil {
		g.Faces = &gallery.Faces{Landmarks: search.Landmarks}
	}
	if (g.Faces == nil) != (search == nil) {
		return otherKind(g, e.Gallery)
	}
	if search != nil && g.Faces.FinderFile == "" {
		g.Faces.Finder, g.Faces.FinderFile = search.Finder.Digest(), string(search.Finder.File())
	}
	return nil
}

// portrait reports whether a photograph has exactly one face. It sets any other aside.
func (e *enrolment) portrait(r model.Result, identity string, s *Enrolled) bool {
	switch len(r.Faces) {
	case 0:
		s.Doubts = append(s.Doubts, Doubt{Image: r.Name, Identity: identity, Problem: NoFace})
	case 1:
		return true
	default:
		e.groups[identity] = append(e.groups[identity], &group{Result: r})
	}
	return false
}
