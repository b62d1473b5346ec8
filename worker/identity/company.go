package identity

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
)

// unknown stands for the name of an image or a face that matches no identity.
const unknown = "unknown"

// Fields are an answer as a line of text has it: the identity, the candidates, and any doubt.
func Fields(a gallery.Answer) []string {
	fields := []string{nameOf(a)}
	for _, c := range a.Candidates {
		fields = append(fields, fmt.Sprintf("%s %.4f", c.Identity, c.Cosine))
	}
	if a.Unsure {
		fields = append(fields, "not sure")
	}
	return fields
}

func nameOf(a gallery.Answer) string {
	if a.Known {
		return a.Identity
	}
	return unknown
}

// company is who is in a photograph, a frame or a clip. It is a task.Prediction.
type company struct {
	gallery.FacesAnswer
	encoded []byte // the image, if it is to be drawn
	whole   bool   // the gallery is of whole images, and the only "face" is the image
}

// MarshalJSON lists no faces for a whole image.
func (c *company) MarshalJSON() ([]byte, error) {
	if c.whole {
		return json.Marshal(c.Answer)
	}
	return json.Marshal(c.FacesAnswer)
}

// Text has nothing to add to Lines, or to a clip's timeline.
func (c *company) Text() (fields []string, warning string) { return nil, "" }

// columns name the cells of Rows.
func columns(whole bool) []string {
	names := []string{"identity", "known", "ambiguous", "nearest", "cosine"}
	if whole {
		return names
	}
	return append(names, "left", "top", "right", "bottom")
}

// Cells are those of the largest face.
func (c *company) Cells() []any { return c.Rows()[0] }

// Rows has a row for each face, or an empty one.
func (c *company) Rows() (rows [][]any) {
	width := len(columns(c.whole))
	for _, f := range c.Faces {
		nearest, b := f.Candidates[0], f.Box
		rows = append(rows, []any{nameOf(f.Answer), f.Known, f.Unsure, nearest.Identity, float32(nearest.Cosine), b[0], b[1], b[2], b[3]}[:width])
	}
	if rows == nil {
		return [][]any{make([]any, width)}
	}
	return rows
}

// Decision sorts a file under everyone who is known in it.
func (c *company) Decision() (found task.Findings) {
	for _, f := range best(c.Faces) {
		if f.Unsure {
			found.Labels = append(found.Labels, task.Label{Name: f.Identity})
		} else if f.Known {
			found.Labels = append(found.Labels, task.Label{Name: f.Identity, Confidence: 1})
		}
	}
	found.None = len(c.Faces) > 0 && len(found.Labels) == 0
	return found
}

// Lines has one for each face.
func (c *company) Lines() (lines [][]string) {
	if c.whole {
		return [][]string{Fields(c.Answer)}
	}
	for _, f := range c.Faces {
		lines = append(lines, append(Fields(f.Answer), "at "+boxText(f.Box)))
	}
	if lines == nil {
		return [][]string{{"no face"}}
	}
	return lines
}

func boxText(b [4]float64) string {
	return fmt.Sprintf("%d,%d,%d,%d", int(math.Round(b[0])), int(math.Round(b[1])), int(math.Round(b[2])), int(math.Round(b[3])))
}

// Draw outlines and names the faces, with a colour for each name.
func (c *company) Draw(w io.Writer, img *augment.Image) error {
	reduction := model.Reduction(c.encoded, img)
	width, height := reduction*float64(img.Width), reduction*float64(img.Height)
	var names []string
	var objects []overlay.Object
	for _, f := range c.Faces {
		name := nameOf(f.Answer)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		box := target.Rect{max(0, f.Box[0]/width), max(0, f.Box[1]/height), min(1, f.Box[2]/width), min(1, f.Box[3]/height)}
		objects = append(objects, overlay.Object{Class: slices.Index(names, name), Box: box, Text: name})
	}
	return overlay.Boxes(img, objects, names, overlay.Side(img)).Write(w)
}

// best has the face of each name that is nearest to the gallery, the nearest first.
func best(faces []gallery.FaceAnswer) []gallery.FaceAnswer {
	byName := map[string]gallery.FaceAnswer{}
	for _, f := range faces {
		if other, ok := byName[f.Identity]; !ok || f.Candidates[0].Cosine > other.Candidates[0].Cosine {
			byName[f.Identity] = f
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b gallery.FaceAnswer) int {
		return cmp.Or(cmp.Compare(b.Candidates[0].Cosine, a.Candidates[0].Cosine), cmp.Compare(a.Identity, b.Identity))
	})
}

// Labels names everyone once, for a clip's timeline.
func (c *company) Labels() (found task.Findings) {
	for _, f := range best(c.Faces) {
		found.Labels = append(found.Labels, task.Label{Name: nameOf(f.Answer), Confidence: max(0, f.Candidates[0].Cosine)})
	}
	return found
}

// Expected implements task.Sortable.
func (c *company) Expected(t task.Truth) (right, unknown []string, err error) {
	return []string{t.Class}, nil, nil
}

// Merge keeps the best face of each name, for a clip's summary.
func (c *company) Merge(other task.Prediction) task.Prediction {
	merged := &company{FacesAnswer: c.FacesAnswer}
	if faces := best(slices.Concat(other.(*company).Faces, c.Faces)); len(faces) > 0 {
		merged.Answer, merged.Faces = faces[0].Answer, faces
	}
	return merged
}
