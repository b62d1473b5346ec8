package student

import (
	"cmp"

	"pupil/internal/model"
)

// Source is a network that a model is made from.
type Source struct {
	Role     string `json:"role"`               // "weights" that the model has or started from, "teacher" or "second teacher"
	Name     string `json:"name"`               // hf://OWNER/NAME, the name of other published weights, or "unknown"
	About    string `json:"about,omitempty"`    // what is known in place of a name
	Revision string `json:"revision,omitempty"` // a commit of the hub, or the publisher's version
	SHA256   string `json:"sha256,omitempty"`   // of the weights
	Licence  string `json:"licence"`            // as its publisher names it, or "unknown"; "inherited" for a student whose sources are listed too
}

// ID identifies the model as it answers, and is meant to be logged beside each answer. It changes with the weights, the head, the calibration and the
// options. Without options, it is the one that pupil inspect and pupil serve give.
func (m *Model) ID() string { return m.id }

// Origin lists the networks that the model is made from, through all of its updates and cuts.
func (m *Model) Origin() []Source {
	var all []Source
	for _, s := range m.network.Origin {
		all = append(all, Source{string(s.Role), s.Name, s.About, s.Revision, s.SHA256, s.Licence})
	}
	return all
}

// Licences are those of the Origin, each once. One of them may be "unknown".
func (m *Model) Licences() []string { return m.network.Origin.Licences() }

// identify returns the ID of a model that has been adjusted to some options.
func (m *Model) identify(o options) string {
	var c *model.Classifier
	if m.predictor != nil {
		c = m.predictor.Classifier
	}
	if o.Threshold == nil && o.MaxNovelty == nil {
		return m.network.ID(c)
	}
	const unset = -1.0
	return m.network.ID(c, *cmp.Or(o.Threshold, new(unset)), *cmp.Or(o.MaxNovelty, new(unset)))
}
