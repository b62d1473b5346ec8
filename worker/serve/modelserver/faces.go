package modelserver

import (
	"context"
	"fmt"
	"sync"

	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
)

// chooseFaces tells the server how to find faces for its gallery, its features and its classifier.
func (s *Service) chooseFaces(ctx context.Context, m *model.Model) error {
	var enrolled *gallery.Faces
	if g := s.present.gallery; g != nil {
		enrolled = g.Faces
	}
	var head *model.Head
	if c := s.present.classifier; c != nil {
		head = c.Head
	}
	if enrolled != nil || s.Faces.Expects(m, nil) || s.Faces.Expects(m, head) {
		s.spread()
	} else if s.Faces.Finder != "" {
		return inference.ErrNoFaces
	}
	finders := map[string]*face.Finder{} // by the digest that a gallery names
	s.Config.FaceFinder = func(f *gallery.Faces) (_ *face.Finder, err error) {
		if finders[f.Finder] == nil {
			finders[f.Finder], err = s.console.OpenFinder(ctx, s.Faces.Finder, f)
		}
		return finders[f.Finder], err
	}
	search := sync.OnceValues(func() (*face.Search, error) { return s.openSearch(ctx, m, enrolled) })
	s.Config.Faces = func(h *model.Head) (*face.Search, error) {
		if !s.Faces.Expects(m, h) {
			return nil, nil
		}
		return search()
	}
	return nil
}

// openSearch allows for clients that align faces themselves, unless the user has asked for a search.
func (s *Service) openSearch(ctx context.Context, m *model.Model, enrolled *gallery.Faces) (*face.Search, error) {
	search, err := s.console.OpenSearch(ctx, m, s.Faces.Finder, enrolled)
	switch {
	case s.Faces.Wanted != nil:
	case err == nil:
		search.Aligned = m.Config.Size
	case s.Faces.Finder == "" && ctx.Err() == nil:
		s.console.Say(fmt.Sprintf("warning: clients must send aligned faces, since %v", err))
		return nil, nil
	}
	return search, err
}
