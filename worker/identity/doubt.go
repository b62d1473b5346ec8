package identity

import (
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/model/gallery"
)

// The problems of a photograph.
const (
	NoFace       = "no_face"       // the photograph is left out
	SeveralFaces = "several_faces" // one of them is enrolled
	SomeoneElse  = "someone_else"  // the photograph is enrolled all the same
	OnlyOthers   = "only_others"   // all of its faces are other enrolled people's, so it is left out
	TwoNames     = "two_names"     // another identity has the same image; a gallery of faces leaves this one out
	NoStranger   = "no_stranger"   // it is among the strangers but shows an enrolled person, so the threshold ignores it
)

// Doubt is a photograph that the user should look at.
type Doubt struct {
	Image     string      `json:"image"`
	Identity  string      `json:"identity"`
	Problem   string      `json:"problem"`
	Faces     int         `json:"faces,omitempty"`     // how many, if several
	Box       *[4]float64 `json:"box,omitempty"`       // of the one that is enrolled
	Resembles string      `json:"resembles,omitempty"` // the other identity that the face would be taken for

	choice string // which of several faces is enrolled, in words
	kept   bool   // the image is enrolled under both of its TwoNames
}

// Enrolled reports whether the photograph is in the gallery despite the doubt.
func (d Doubt) Enrolled() bool {
	return d.Problem == SeveralFaces || d.Problem == SomeoneElse || d.kept
}

func (d Doubt) String() string {
	text := "may show someone else: it is unlike the other photographs of " + d.Identity
	switch {
	case d.Problem == NoFace:
		text = "has no face"
	case d.Problem == SeveralFaces:
		text = fmt.Sprintf("has %d faces; enrolled %s, at %s", d.Faces, d.choice, boxText(*d.Box))
	case d.Problem == OnlyOthers:
		text = fmt.Sprintf("has %d faces, all of enrolled people other than %s", d.Faces, d.Identity)
	case d.Problem == TwoNames && d.kept:
		text = fmt.Sprintf("is enrolled as %s, and the same image as %s", d.Identity, d.Resembles)
	case d.Problem == TwoNames:
		text = fmt.Sprintf("is given as %s, but the same face is enrolled as %s; keep the photograph in one folder", d.Identity, d.Resembles)
	case d.Problem == NoStranger:
		text = fmt.Sprintf("is among the strangers, but looks like %s", d.Resembles)
	case d.Resembles != "":
		text = fmt.Sprintf("may show someone else: it looks more like %s than %s", d.Resembles, d.Identity)
	}
	if d.Enrolled() {
		return plain.Text("warning: " + d.Image + " " + text)
	}
	return plain.Text("left out: " + d.Image + " " + text)
}

// examine reports what is doubtful about the gallery, once its threshold is chosen.
func (e *enrolment) examine(g *gallery.Gallery, strangers gallery.Others, s *Enrolled) {
	if s.Faces && g.Threshold != nil && g.Threshold.Cosine < alikeFrom {
		if s.Doubles = g.Doubles(); len(s.Doubles) > 1 && g.Threshold.Accepted < 0.1 {
			s.Doubles = nil // the model tells nobody apart
		}
		for _, found := range g.Suspects(0) {
			if e.folders.read[e.folders.place(found.Image)] != nil {
				s.Doubts = append(s.Doubts, Doubt{Image: found.Image, Identity: found.Identity, Problem: SomeoneElse, Resembles: found.Resembles})
			}
		}
		e.reportFamiliar(g, strangers.Features.Names, s)
	}
	var leftOut []string
	for _, d := range s.Doubts {
		if !d.Enrolled() && d.Identity != "" {
			leftOut = append(leftOut, d.Identity)
		}
	}
	s.Absent, s.Fault = subset.Without(leftOut, g.Identities), faultOf(g, len(s.Doubles) > 0)
}

// reportFamiliar names the strangers' photographs that show enrolled people. The gallery keeps no names of earlier ones.
func (e *enrolment) reportFamiliar(g *gallery.Gallery, photographs []string, s *Enrolled) {
	familiar, earlier := g.Familiar(), 0
	for _, i := range slices.Sorted(maps.Keys(familiar)) {
		if i < len(photographs) {
			s.Doubts = append(s.Doubts, Doubt{Image: photographs[i], Problem: NoStranger, Resembles: familiar[i]})
		} else {
			earlier++
		}
	}
	if earlier > 0 {
		e.runner.Note("the threshold ignores " + plural.Count(earlier, "face") + " of enrolled people among the gallery's earlier strangers")
	}
}
