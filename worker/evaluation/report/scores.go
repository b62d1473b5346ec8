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
)

//go:embed scores.html
var scoresPage string

var parsedScores = template.Must(template.Must(parsed.Clone()).New("scores").Parse(scoresPage))

// illustrated is a mistake with its images as URLs.
type illustrated struct {
	evaluate.Mistake
	Images []template.URL
}

// WriteScores writes the page for a student whose labels are not classes: its score, its verdict and its worst mistakes.
func WriteScores(w io.Writer, title string, r *evaluate.Report, mistakes []evaluate.Mistake) error {
	page := map[string]any{"Title": title, "Headline": "not measured"}
	if s := r.Score; s != nil && s.Images > 0 {
		page["Headline"] = cmp.Or(s.Figure, s.Text)
	}
	if r.Score != nil && r.TeacherScore != nil {
		page["Teacher"] = r.TeacherScore.Figure
	}
	if v := r.Verdict; v != nil {
		page["Findings"], page["Next"] = v.Findings, v.Next
	}
	shown := make([]illustrated, min(len(mistakes), mostMistakes))
	for i := range shown {
		var err error
		if shown[i], err = illustrate(mistakes[i]); err != nil {
			return fmt.Errorf("%s: %w", mistakes[i].Name, err)
		}
		page["Paired"] = len(shown[i].Images) > 1
	}
	page["Mistakes"] = shown
	return parsedScores.Execute(w, page)
}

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
