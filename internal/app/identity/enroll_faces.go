package identity

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/app/inference"
	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/face"
	"pupil/storage/location"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
)

// The problems of a photograph.
const (
	NoFace       = "no_face"       // it is left out
	SeveralFaces = "several_faces" // one of them is enrolled
	SomeoneElse  = "someone_else"  // it is enrolled all the same
)

// Doubt is a photograph that the user should look at.
type Doubt struct {
	Image     string      `json:"image"`
	Identity  string      `json:"identity"`
	Problem   string      `json:"problem"`
	Faces     int         `json:"faces,omitempty"`     // how many, if several
	Box       *[4]float64 `json:"box,omitempty"`       // of the one that is enrolled
	Resembles string      `json:"resembles,omitempty"` // the identity that someone else's face would be taken for

	matched bool // the face was chosen by the identity's other photographs
}

func (d Doubt) String() string {
	text := fmt.Sprintf("warning: %s may show someone else: it is unlike the other photographs of %s", d.Image, d.Identity)
	switch {
	case d.Problem == NoFace:
		text = fmt.Sprintf("left out: %s has no face", d.Image)
	case d.Problem == SeveralFaces && d.matched:
		text = fmt.Sprintf("warning: %s has %d faces; enrolled the one most like the other photographs of %s, at %s", d.Image, d.Faces, d.Identity, boxText(*d.Box))
	case d.Problem == SeveralFaces:
		text = fmt.Sprintf("warning: %s has %d faces; enrolled the largest as %s, at %s", d.Image, d.Faces, d.Identity, boxText(*d.Box))
	case d.Resembles != "":
		text = fmt.Sprintf("warning: %s may show someone else: it looks more like %s than %s", d.Image, d.Resembles, d.Identity)
	}
	return plain.Text(text)
}

// chooseFaces decides whether the entries are of faces: by the gallery, which is nil if it is new, by the flag, or by the model.
func (e *enrolment) chooseFaces(ctx context.Context, m *student.Model, g *gallery.Gallery) error {
	landmarks, stated := landmarksOf(m)
	wanted := stated && m.Config.Provenance != nil
	switch {
	case g != nil && e.Faces != nil && *e.Faces != (g.Faces != nil):
		return e.otherKind(g)
	case g != nil:
		wanted, e.faces = g.Faces != nil, g.Faces
	case e.Faces != nil:
		wanted = *e.Faces
	case stated && !wanted:
		e.runner.Note("this model expects aligned faces; unless the images are aligned already, enroll them into a new gallery with --faces")
	}
	if !wanted && e.FaceFinder != "" {
		return inference.ErrNoFaces
	} else if !wanted {
		return nil
	}
	finder, err := e.runner.OpenFinder(ctx, e.FaceFinder, e.faces)
	if err != nil {
		return err
	}
	if e.faces == nil {
		if e.faces = (&gallery.Faces{Landmarks: landmarks, Finder: finder.Digest()}); !stated {
			e.runner.Note(`the model's config.json has no "landmarks", so faces are aligned as for ArcFace and SFace; ` +
				"a model that expects other points, or was not trained on faces, will make more mistakes")
		}
	}
	e.search = &face.Search{Finder: finder, Landmarks: e.faces.Landmarks}
	return nil
}

// landmarksOf are those that a model states, or else ArcFace's.
func landmarksOf(m *student.Model) (landmarks [5][2]float64, stated bool) {
	if len(m.Config.Landmarks) != len(landmarks) {
		return face.ArcFace(m.Config.Size), false
	}
	return [5][2]float64(m.Config.Landmarks), true
}

func (e *enrolment) otherKind(g *gallery.Gallery) error {
	if g.Faces != nil {
		return usage.Errorf("%s is a gallery of faces, and cannot take whole images; give another --gallery", location.Redact(e.Gallery))
	}
	return usage.Errorf("%s is a gallery of whole images, and cannot take faces; give another --gallery for --faces", location.Redact(e.Gallery))
}

// mark makes a new gallery one of faces, if those are enrolled. Another process may have created it meanwhile.
func (e *enrolment) mark(g *gallery.Gallery) error {
	if g.Len() == 0 && g.Faces == nil {
		g.Faces = e.faces
	}
	if (g.Faces == nil) != (e.faces == nil) {
		return e.otherKind(g)
	}
	return nil
}

// portrait reports whether a photograph has exactly one face. It sets any other aside.
func (e *enrolment) portrait(r student.Result, identity string, s *Enrolled) bool {
	switch len(r.Faces) {
	case 0:
		s.Doubts = append(s.Doubts, Doubt{Image: r.Name, Identity: identity, Problem: NoFace})
	case 1:
		return true
	default:
		r.Pooled = student.Unit(r.Pooled, len(r.Pooled)/len(r.Faces))
		e.groups = append(e.groups, group{r, identity})
	}
	return false
}

// group is a photograph with several faces, whose features are unit rows.
type group struct {
	student.Result
	identity string
}

func (p group) row(i int) []float32 {
	width := len(p.Pooled) / len(p.Faces)
	return p.Pooled[i*width:][:width]
}

// addGroups enrols the face of each group that is most like its identity's entries. For an identity without any, the faces of its other groups stand
// in, among which its own recurs. Failing those, the largest face is taken.
func (e *enrolment) addGroups(g *gallery.Gallery, s *Enrolled) error {
	crowds := map[string][]group{}
	for _, p := range e.groups {
		crowds[p.identity] = append(crowds[p.identity], p)
	}
	means := g.Means(slices.Collect(maps.Keys(crowds)))
	for _, p := range e.groups {
		likeness := make([]float32, len(p.Faces))
		for i := range likeness {
			if mean := means[p.identity]; mean != nil {
				likeness[i] = float32(vector.Dot(p.row(i), mean))
			} else {
				likeness[i] = recurrence(p, i, crowds[p.identity])
			}
		}
		chosen := vector.Argmax(likeness)
		if err := s.addOne(g, p.identity, p.Name, p.row(chosen)); err != nil {
			return err
		}
		s.Doubts = append(s.Doubts, Doubt{
			Image: p.Name, Identity: p.identity, Problem: SeveralFaces, Faces: len(p.Faces), Box: &p.Faces[chosen].Box, matched: likeness[chosen] != 0,
		})
	}
	return nil
}

// recurrence adds up the cosines of a group's face with the nearest face in each of some other groups.
func recurrence(p group, face int, groups []group) (sum float32) {
	const enough = 16
	for _, other := range groups[:min(len(groups), enough)] {
		if other.Sum == p.Sum {
			continue
		}
		nearest := -1.0
		for k := range other.Faces {
			nearest = max(nearest, vector.Dot(p.row(face), other.row(k)))
		}
		sum += float32(nearest)
	}
	return sum
}

// suspect reports the entries that this enrolment has added, and that may show someone else.
func (s *Enrolled) suspect(g *gallery.Gallery) {
	for _, found := range g.Suspects(max(0, g.Len()-s.Added)) {
		s.Doubts = append(s.Doubts, Doubt{Image: found.Image, Identity: found.Identity, Problem: SomeoneElse, Resembles: found.Resembles})
	}
	var faceless []string
	for _, d := range s.Doubts {
		if d.Problem == NoFace {
			faceless = append(faceless, d.Identity)
		}
	}
	s.Absent = subset.Without(faceless, g.Identities)
}
