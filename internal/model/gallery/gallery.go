package gallery

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
)

// ErrGallery says that a gallery cannot be used. Test for it with errors.Is.
var ErrGallery = errors.New("the gallery cannot be used")

// ErrEmpty says that a gallery has no entries. Test for it with errors.Is.
var ErrEmpty = errors.New("the gallery is empty; add images with pupil enroll")

// ErrThreshold says that a gallery has no threshold. Test for it with errors.Is.
var ErrThreshold = errors.New("the gallery has no threshold for unknown images")

// shortlist is how many entries of a large gallery are compared with an image by all their features.
const shortlist = 1024

// Gallery is a set of entries: an identity and the features of one image of it. It is not safe for concurrent use while it
// changes.
type Gallery struct {
	Student    string    // digest of the model that made the features
	Width      int       // of the features
	Identities []string  // of the entries
	Images     []string  // of the entries: where they came from
	Values     []float32 // [entries, Width], unit rows; of a large gallery only those that its file does not have
	Threshold  *Threshold
	Faces      *Faces // nil: the entries are of whole images

	// Unseen says that the student is known to have been trained on none of the entries' identities. Whoever adds entries keeps it true; see Choose.
	Unseen bool

	large       large
	calibration calibration
	present     present
}

// Threshold is the cosine from which on an image is taken for its nearest identity.
type Threshold struct {
	Cosine      float64 `json:"cosine"`
	FalseAccept float64 `json:"false_accept"` // share of unknown images that may be taken for somebody, as it was asked for; see Measured
	Unknown     int     `json:"unknown"`      // entries that were compared with all other identities
	Known       int     `json:"known"`        // entries that were compared with their own identity as well
	Accepted    float64 `json:"accepted"`     // share of those known that are taken for their own identity

	Strangers       int     `json:"strangers,omitempty"`        // images beside the entries that were compared with all identities but their own
	StrangersCosine float64 `json:"strangers_cosine,omitempty"` // the threshold that they alone ask for
	StrangersUnseen bool    `json:"strangers_unseen,omitempty"` // the student never saw their identities

	Measured int  `json:"measured,omitempty"` // images of identities that the student never saw, which were compared with all others; 0: no rate is known
	Passed   int  `json:"passed,omitempty"`   // those of them that reach the threshold
	Cautious bool `json:"cautious,omitempty"` // they are too few, so the threshold is higher than the entries ask for

	Estimated bool `json:"estimated,omitempty"` // from the entries of a gallery of faces, for lack of strangers

	Margin float64 `json:"margin,omitempty"` // by which the nearest identity must be nearer than the next for an answer to be sure
}

// New is an empty gallery.
func New(student string, width int) *Gallery { return &Gallery{Student: student, Width: width} }

// Len is the number of entries.
func (g *Gallery) Len() int { return len(g.Identities) }

// People lists the identities, sorted, each once.
func (g *Gallery) People() []string {
	return slices.Compact(slices.Sorted(slices.Values(g.Identities)))
}

// Add appends an image's pooled features. An entry of the same identity with the same features is there already: false.
// The threshold is that of the entries before, until Calibrate.
func (g *Gallery) Add(identity, image string, pooled []float32) (added bool, err error) {
	if len(pooled) != g.Width {
		return false, fmt.Errorf("%w: %s has %d features; the gallery's entries have %d", ErrGallery, image, len(pooled), g.Width)
	}
	if identity == "" {
		return false, fmt.Errorf("%w: %s has no identity", ErrGallery, image)
	}
	row := model.Unit(pooled, g.Width)
	if length(row) == 0 {
		return false, fmt.Errorf("%w: all features of %s are 0, so they cannot be normalised", ErrGallery, image)
	}
	if g.has(identity, row) {
		return false, nil
	}
	g.Identities, g.Images = append(g.Identities, identity), append(g.Images, image)
	g.Values = append(g.Values, row...)
	return true, nil
}

func length(v []float32) float64 { return math.Sqrt(vector.Dot(v, v)) }

// Candidate is an identity, and the cosine of its entry that is nearest to an image. In a gallery of faces, the cosine is that of its entries' mean.
type Candidate struct {
	Identity string  `json:"identity"`
	Cosine   float64 `json:"cosine"`
	Image    string  `json:"image"` // of that entry
}

// Answer is whose image it is.
type Answer struct {
	Identity   string      `json:"identity"` // "" when it is unknown
	Known      bool        `json:"known"`
	Unsure     bool        `json:"unsure,omitempty"` // it may as well be the second candidate
	Threshold  float64     `json:"threshold"`
	Candidates []Candidate `json:"candidates"` // the nearest identities, nearest first
}

// Ready says what a gallery lacks to identify images: entries, or a threshold.
func (g *Gallery) Ready() error {
	switch {
	case g.Len() == 0:
		return ErrEmpty
	case g.Threshold == nil && g.Faces != nil:
		return fmt.Errorf("%w, which requires a second photograph, of the same person or another; enroll one, or give a threshold", ErrThreshold)
	case g.Threshold == nil:
		return fmt.Errorf("%w, which requires at least two identities; enroll them, or give a threshold", ErrThreshold)
	}
	return nil
}

// Identify finds the k identities nearest to an image by its pooled features. The first is the answer when its cosine
// reaches the threshold.
func (g *Gallery) Identify(pooled []float32, k int) (Answer, error) {
	if err := g.Ready(); err != nil {
		return Answer{}, err
	}
	if len(pooled) != g.Width {
		return Answer{}, fmt.Errorf("%w: %d features; its entries have %d", ErrGallery, len(pooled), g.Width)
	}
	probe := model.Unit(pooled, g.Width)
	var all []Candidate
	if err := mapped(func() error {
		if g.Faces != nil {
			all = g.nearestMeans(probe, max(k, 2))
		} else {
			all = g.nearest(probe, max(k, 2))
		}
		return nil
	}); err != nil {
		return Answer{}, err
	}
	a := Answer{Threshold: g.Threshold.Cosine, Candidates: all[:min(max(k, 1), len(all))]}
	if a.Known = all[0].Cosine >= a.Threshold; a.Known {
		a.Identity = all[0].Identity
		a.Unsure = len(all) > 1 && all[0].Cosine-all[1].Cosine < g.Threshold.Margin
	}
	return a, nil
}

// nearest are the identities nearest to an image, the nearest first: k of them at least, where there are so many.
func (g *Gallery) nearest(probe []float32, k int) []Candidate {
	if g.large.len() == 0 {
		return g.among(probe, subset.All(g.Len()))
	}
	defer runtime.KeepAlive(g.large.file)
	for n := shortlist; ; n *= 4 {
		entries := g.large.likeliest(probe, n)
		for i := g.large.len(); i < g.Len(); i++ {
			entries = append(entries, i)
		}
		if all := g.among(probe, g.best(probe, entries, k)); len(all) >= k || len(entries) == g.Len() {
			return all
		}
	}
}

// among are the identities of some entries, the nearest to an image first.
func (g *Gallery) among(probe []float32, entries []int) []Candidate {
	best := map[string]int{} // place in all
	var all []Candidate
	room := make([]float32, g.Width)
	for _, i := range entries {
		name := g.Identities[i]
		c := Candidate{name, vector.Dot(probe, g.row(i, room)), g.Images[i]}
		at, ok := best[name]
		if !ok {
			best[name] = len(all)
			all = append(all, c)
		} else if c.Cosine > all[at].Cosine {
			all[at] = c
		}
	}
	slices.SortStableFunc(all, func(a, b Candidate) int {
		return cmp.Or(cmp.Compare(b.Cosine, a.Cosine), cmp.Compare(a.Identity, b.Identity))
	})
	return all
}
