package serve

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
)

// served is what can be replaced while the server runs. A request is answered by what there was when it came.
type served struct {
	id         string           // of the model with this classifier
	predictor  *model.Predictor // nil: there is no classifier
	explainer  *model.Explainer // nil: there are no heat maps
	noHeatMaps error            // then: why not
	gallery    *gallery.Gallery // nil: none
	faces      *face.Search     // nil: the gallery is of whole images
	identities int
	site       *siteWatch // nil: the classifier cannot notice another site

	featureFaces, predictorFaces *face.Search // see Config.Faces
}

// head is the digest of the classifier's file; "": it has none.
func (s *served) head() string {
	if s.predictor == nil || s.predictor.Classifier.Head == nil {
		return ""
	}
	return s.predictor.Classifier.Head.Digest
}

// cascade is nil unless the classifier has a teacher.
func (s *served) cascade() *model.Cascade {
	if s.predictor == nil {
		return nil
	}
	return s.predictor.Classifier.Cascade()
}

// Replace has the server answer with another classifier and gallery from the next request on. Both may be nil; a gallery must be ready, and a cascade must
// have the teacher that the server started with.
func (s *Server) Replace(classifier *model.Classifier, g *gallery.Gallery) error {
	next := &served{id: s.model.ID(classifier), gallery: g, site: newSiteWatch(classifier)}
	if old := s.served.Load(); old != nil && old.predictor != nil && old.predictor.Classifier == classifier {
		next.site = old.site
	}
	if classifier != nil {
		next.predictor = &model.Predictor{Model: s.model, Classifier: classifier}
		next.explainer, next.noHeatMaps = s.model.Explainer(classifier) // a request that asks for one is told why not
	}
	if err := s.checkBackend(classifier); err != nil {
		return err
	}
	if err := s.teacher.adopt(next.cascade()); err != nil {
		return err
	}
	if g != nil {
		if err := g.Ready(); err != nil {
			return err
		}
		next.identities = len(g.People())
	}
	if g != nil && g.Faces != nil {
		if s.config.FaceFinder == nil {
			return errors.New("a gallery of faces needs a face finder")
		}
		finder, err := s.config.FaceFinder(g.Faces)
		if err != nil {
			return err
		}
		next.faces = &face.Search{Finder: finder, Landmarks: g.Faces.Landmarks}
	}
	if err := next.chooseFaces(s.config); err != nil {
		return err
	}
	s.served.Store(next)
	return nil
}

// chooseFaces sets the searches for features and predictions. A prediction is that of the largest face.
func (s *served) chooseFaces(c Config) (err error) {
	if c.Faces == nil {
		return nil
	}
	if s.featureFaces, err = c.Faces(nil); err != nil || s.predictor == nil {
		return err
	}
	search, err := c.Faces(s.predictor.Classifier.Head)
	if search != nil {
		s.predictorFaces = new(*search)
		s.predictorFaces.Largest, s.predictor = true, s.predictor.WithQuick(nil)
	}
	return err
}

// SetTokens has the server ask for others than Config.Tokens from the next request on.
func (s *Server) SetTokens(tokens []string) error {
	var faults []error
	sums := map[[sha256.Size]byte]bool{}
	for i, t := range tokens {
		if len(t) < minToken {
			faults = append(faults, fmt.Errorf("token %d has %d characters; it must have at least %d", i+1, len(t), minToken))
		}
		sums[sha256.Sum256([]byte(t))] = true
	}
	if err := errors.Join(faults...); err != nil {
		return err
	}
	s.tokens.Store(&sums)
	return nil
}
