package serve

import (
	"cmp"
	"sync"

	"pupil/internal/learn/drift"
	"pupil/internal/learn/unsure"
	"pupil/internal/model"
)

// calm is the shift below which the images count as familiar again. It is under 1 so that a shift near the limit does not fill the log.
const calm = 0.7

// siteWatch follows whether the latest images are from another site.
type siteWatch struct {
	mu      sync.Mutex
	recent  *drift.Set
	another bool
	untold  bool // the client of a Private server has not been warned yet
}

// newSiteWatch returns nil unless the classifier has a reference.
func newSiteWatch(c *model.Classifier) *siteWatch {
	if c == nil || c.SiteReference() == nil {
		return nil
	}
	return &siteWatch{recent: c.SiteReference().NewRecentSet()}
}

// shift is that of the latest images. w may be nil.
func (w *siteWatch) shift() float64 {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.recent.Shift()
}

// watchSite adds the images of a prediction to the latest ones. It logs each change of site, and keeps the images while they are from another.
func (s *Server) watchSite(q question, images []img, answers []answer) {
	w := q.served.site
	if w == nil || q.predictor == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, a := range answers {
		if a.err != nil || !w.recent.Add(q.served.predictor.Classifier.SiteFeatures(a.Result)) {
			continue
		}
		switch shift := w.recent.Shift(); {
		case !w.another && shift > 1:
			if w.another, w.untold = true, s.config.Private; !w.untold {
				s.logger.Warn(s.siteWarning(), "images", w.recent.Count())
			}
		case w.another && shift < calm:
			w.another = false
			s.logger.Info("the images are like the training images again", "images", w.recent.Count())
		}
		if k := s.config.SiteKeeper; w.another && k != nil && q.faces == nil {
			k.Sink(s.config.Private)(images[i].data, nil)
		}
	}
}

// siteNote returns the warning for the client of a Private server, once for each change of site, and otherwise "".
func (s *Server) siteNote(q question) (note string) {
	if w := q.served.site; w != nil && q.predictor != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.untold {
			w.untold, note = false, s.siteWarning()
		}
	}
	return note
}

// newSiteCheck returns the check for a whole folder's predictions, or nil.
func (s *Server) newSiteCheck(q question) *unsure.SiteCheck {
	if q.predictor == nil {
		return nil
	}
	return unsure.NewSiteCheck(q.predictor.Classifier.SiteReference(), s.config.SiteKeeper)
}

func (s *Server) siteWarning() string {
	return cmp.Or(s.config.SiteWarning, "these images seem to be from another site than the training images")
}
