package confidence

import "slices"

// LabelPrior names the prior of the training images from home. Any other has the name of a site.
const LabelPrior = "labels"

// Prior is how frequent the classes are in one place.
type Prior struct {
	Name    string    `json:"name"`
	Offsets []float64 `json:"offsets,omitempty"` // are added to the logits after the temperature; nil: the classifier has this prior already

	// As in a Record, for the answers under this prior.
	Right []float64 `json:"right,omitempty"`
	Wrong []float64 `json:"wrong,omitempty"`
}

// Unmeasured returns the parts of a record, which may be nil, that decide the answers and not their confidence.
func (r *Record) Unmeasured() *Record {
	if r == nil {
		return &Record{}
	}
	bare := &Record{Evidence: r.Evidence, Bias: r.Bias, MinRecall: r.MinRecall}
	for _, p := range r.Priors {
		bare.Priors = append(bare.Priors, Prior{Name: p.Name, Offsets: p.Offsets})
	}
	return bare
}

// Names lists the priors of a record, which may be nil.
func (r *Record) Names() (names []string) {
	for _, p := range r.Unmeasured().Priors {
		names = append(names, p.Name)
	}
	return names
}

// Under returns the record of a classifier that answers under one of the priors, which is then part of the Bias. It returns nil if there is no such prior.
func (r *Record) Under(name string) *Record {
	at := slices.Index(r.Names(), name)
	if at < 0 {
		return nil
	}
	p := r.Priors[at]
	if p.Offsets == nil {
		return &Record{Temperature: r.Temperature, Right: r.Right, Wrong: r.Wrong, Effect: r.Effect, Bias: r.Bias, Rows: r.Rows, MinRecall: r.MinRecall}
	}
	under := r.Moved(p.Offsets, 0)
	under.Right, under.Wrong = p.Right, p.Wrong
	return under
}

// Shift adds a record's Bias to rows of logits, or to the bias that makes them. The record may be nil.
func Shift[F float32 | float64](values []F, r *Record) {
	for i := 0; r != nil && len(r.Bias) > 0 && i < len(values); i++ {
		values[i] = F(float64(values[i]) + r.Bias[i%len(r.Bias)])
	}
}
