package report

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"image/jpeg"
	"io"

	"pupil/augment/sheet"
	"pupil/internal/evaluate"
	"pupil/internal/task/comparison"
)

//go:embed scores.html
var scoresPage string

var parsedScores = template.Must(template.Must(parsed.Clone()).New("scores").Parse(scoresPage))

// Page is a report on the answers of one model or two, for any task.
type Page struct {
	Title, Headline, Lead string
	Table                 []comparison.Line
	Findings, Next        []string
	Curves                []Curve
	Galleries             []Gallery
}

// Gallery is some images under a heading. Each has its Answer as a caption, and its Label if it has no Overlays.
type Gallery struct {
	Title, About string
	Images       []evaluate.Mistake
}

// GallerySize is the most images that a Gallery shows.
const GallerySize = mostMistakes

// WorstMistakes is the gallery of one model.
func WorstMistakes(images []evaluate.Mistake) Gallery {
	return Gallery{"Worst mistakes", "The worst first. A bad mistake is often a wrong label.", images}
}

// illustrated is a mistake with its images as URLs.
type illustrated struct {
	evaluate.Mistake
	Images []template.URL
}

// shownGallery is a Gallery as the template takes it.
type shownGallery struct {
	Gallery
	Shown []illustrated
	Width int // of a figure, in rem; 0: it has one image
}

// HTML writes the page.
func (p Page) HTML(w io.Writer) error {
	curve, err := drawCurves(p.Curves)
	if err != nil {
		return err
	}
	var galleries []shownGallery
	for _, g := range p.Galleries {
		s := shownGallery{Gallery: g}
		for _, m := range g.Images[:min(len(g.Images), GallerySize)] {
			one, err := illustrate(m)
			if err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
			s.Shown, s.Width = append(s.Shown, one), max(s.Width, 12*len(m.Overlays))
		}
		galleries = append(galleries, s)
	}
	return parsedScores.Execute(w, map[string]any{"Page": p, "Curve": curve, "Galleries": galleries})
}

// WriteScores writes the page for a student whose labels are not classes: its score, its verdict and its worst mistakes.
func WriteScores(w io.Writer, title string, r *evaluate.Report, mistakes []evaluate.Mistake) error {
	p := Page{Title: title, Headline: "not measured", Galleries: []Gallery{WorstMistakes(mistakes)}}
	if s := r.Score; s != nil && s.Images > 0 {
		p.Headline = cmp.Or(s.Figure, s.Text)
	}
	if r.Score != nil && r.TeacherScore != nil {
		p.Lead = "Its teacher has " + r.TeacherScore.Figure + "."
	}
	if v := r.Verdict; v != nil {
		p.Findings, p.Next = v.Findings, v.Next
	}
	p.Findings = append(Operating(r), p.Findings...)
	return p.HTML(w)
}

// Operating has a run's lines about the recalls that its student is meant to reach, if there are any.
func Operating(r *evaluate.Report) (lines []string) {
	for _, p := range r.Points {
		lines = append(lines, "With --min-recall, "+p.Text()+".")
	}
	for _, reached := range r.Recalls {
		lines = append(lines, "Held-out "+reached.Text(r.Task)+".")
	}
	if r.Recalls != nil {
		lines = append(lines, heldOutRecall)
	}
	return lines
}

const heldOutRecall = "Held-out images have set the threshold, so to check that the recall holds, give new ones to --test."

func illustrate(m evaluate.Mistake) (illustrated, error) {
	const side, quality = 240, 85
	out := illustrated{Mistake: m}
	add := func(write func(io.Writer) error) error {
		var b bytes.Buffer
		err := write(&b)
		out.Images = append(out.Images, source(b.Bytes()))
		return err
	}
	if m.Image != nil {
		err := add(func(w io.Writer) error { return sheet.WriteThumbnail(w, m.Image, side) })
		return out, err
	}
	for _, cell := range m.Overlays {
		if err := add(func(w io.Writer) error { return jpeg.Encode(w, cell.Image, &jpeg.Options{Quality: quality}) }); err != nil {
			return out, err
		}
	}
	return out, nil
}

// source is a JPEG as a URL.
func source(image []byte) template.URL {
	return template.URL("data:image/jpeg;base64," + base64.StdEncoding.EncodeToString(image))
}
