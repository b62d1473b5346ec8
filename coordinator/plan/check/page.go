package check

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"image/jpeg"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/data/target"
	"pupil/internal/learn/review"
	"pupil/storage/location"
)

//go:embed page.html
var pageText string

// What a page shows at most. Its thumbnails take about 10 kB each.
const (
	mostCards     = 120 // of a kind
	mostGroups    = 30
	mostOfGroup   = 7
	thumbnailSide = 224
)

type section struct {
	ID, Title, Advice string
	Count, More       int // findings, and those of them that are not shown
	Cards             []*card
	Groups            []group
}

type group struct {
	Title  string
	Alerts []string
	Cards  []*card
	More   int
}

type card struct {
	File, Label, Suggested, Text string
	Reason                       string
	Source                       template.URL // "": the image cannot be read

	image  int // -1: none
	missed []target.Rect
}

var headings = map[review.Kind]struct{ title, advice string }{
	review.Label:     {"Likely label errors", "The most likely errors come first. Check each one before you change it, since the model can be wrong too."},
	review.Duplicate: {"Duplicates", "Keep one of each. Duplicates with different labels, or in both train and test, matter most."},
	review.Series:    {"Series", "Images of the same scene or object are fine for training, but keep them in the same split. The largest series come first."},
	review.Outlier:   {"Outliers", "Remove what does not belong. If it does belong, add more like it."},
	review.Quality:   {"Poor quality", "Remove images in which the subject cannot be recognised."},
	review.Next:      {"Label next", "These are the most informative. Label them from the top, then run the check again."},
}

// WritePage writes a page with the images in it. It has no scripts, and loads nothing.
func (r *Result) WritePage(ctx context.Context, w io.Writer) error {
	var sections []section
	if len(r.SameClasses) > 0 {
		sections = append(sections, r.sameClasses())
	}
	for _, kind := range review.Kinds() {
		if found := r.Of(kind); len(found) > 0 || r.searched(kind) {
			sections = append(sections, r.section(kind, found))
		}
	}
	if err := r.draw(ctx, sections); err != nil {
		return err
	}
	page, err := template.New("").Parse(pageText)
	if err != nil {
		return err
	}
	return page.Execute(w, struct {
		*Result
		Place    string
		Sections []section
	}{r, plain.Text(location.Redact(r.place)), sections})
}

// searched says whether a count of 0 is news: such findings were looked for.
func (r *Result) searched(kind review.Kind) bool {
	switch kind {
	case review.Label:
		return r.Accuracy != nil || r.Score != nil || r.sought || r.judged
	case review.Outlier:
		return r.Model != ""
	}
	return kind != review.Next
}

func (r *Result) section(kind review.Kind, found []Finding) section {
	s := section{ID: string(kind), Title: headings[kind].title, Advice: headings[kind].advice, Count: len(found)}
	if kind != review.Duplicate && kind != review.Series {
		for _, f := range found[:min(len(found), mostCards)] {
			c := &card{File: plain.Text(f.Files[0]), Label: f.Label, Suggested: f.Suggested, image: -1, missed: f.Missed}
			if f.images != nil {
				c.image = f.images[0]
			}
			switch kind {
			case review.Label:
				c.Text = fmt.Sprintf("%.0f%%", 100*min(f.Score, 0.99))
				if !r.traits().ByClass {
					c.Text, c.Reason = "", plain.Short(f.Reason) // its score ranks, but is not the chance of an error
				}
			case review.Quality:
				c.Text = plain.Short(f.Reason)
			}
			s.Cards = append(s.Cards, c)
		}
		s.More = len(found) - len(s.Cards)
		return s
	}
	urgency := func(f Finding) int {
		if f.Leak || f.Conflict {
			return r.Pictures + len(f.Files)
		}
		return len(f.Files)
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return urgency(b) - urgency(a) })
	for _, f := range found[:min(len(found), mostGroups)] {
		g := group{Title: fmt.Sprintf("%d images: %s", len(f.Files), f.Reason), Cards: r.cards(f.images, mostOfGroup)}
		g.More = len(f.Files) - len(g.Cards)
		if f.Leak {
			g.Alerts = append(g.Alerts, "in train and test")
		}
		if f.Conflict {
			g.Alerts = append(g.Alerts, "different labels")
		}
		s.Groups = append(s.Groups, g)
	}
	s.More = len(found) - len(s.Groups)
	return s
}

func (r *Result) sameClasses() section {
	s := section{
		ID: "classes", Title: "One class, two names", Count: len(r.SameClasses),
		Advice: "The model cannot distinguish these classes. If they are the same, merge their folders.",
	}
	for _, same := range r.SameClasses[:min(len(r.SameClasses), mostGroups)] {
		g := group{Title: same.Classes[0] + " and " + same.Classes[1]}
		for _, class := range same.Classes {
			var members []int
			for i, p := range r.from.Pictures {
				if r.from.class(p.Label) == class {
					members = append(members, i)
				}
			}
			g.Cards = append(g.Cards, r.cards(members, mostOfGroup/2)...)
		}
		s.Groups = append(s.Groups, g)
	}
	s.More = s.Count - len(s.Groups)
	return s
}

// cards shows up to n of some images, from the first to the last.
func (r *Result) cards(images []int, n int) (cards []*card) {
	n = min(n, len(images))
	for k := range n {
		i := images[k*(len(images)-1)/max(1, n-1)]
		cards = append(cards, &card{File: plain.Text(r.from.paths[i]), image: i})
	}
	return cards
}

// draw gives the cards their thumbnails. An image that is gone by now keeps an empty frame.
func (r *Result) draw(ctx context.Context, sections []section) error {
	var drawing errgroup.Group
	drawing.SetLimit(system.Threads())
	for _, s := range sections {
		cards := slices.Clone(s.Cards)
		for _, g := range s.Groups {
			cards = append(cards, g.Cards...)
		}
		for _, c := range cards {
			drawing.Go(func() error {
				if c.image >= 0 && ctx.Err() == nil {
					c.Source = r.thumbnail(ctx, c)
				}
				return ctx.Err()
			})
		}
	}
	return drawing.Wait()
}

func (r *Result) thumbnail(ctx context.Context, c *card) template.URL {
	data, err := r.from.Images[c.image].Read(ctx)
	if err != nil {
		return ""
	}
	var encoded bytes.Buffer
	m, err := augment.DecodeAtLeast(data, 3, thumbnailSide)
	if err == nil && c.missed != nil {
		err = jpeg.Encode(&encoded, outlined(m, c.missed, thumbnailSide), nil)
	} else if err == nil {
		err = sheet.WriteThumbnail(&encoded, m, thumbnailSide)
	}
	if err != nil {
		return ""
	}
	return template.URL("data:image/jpeg;base64," + base64.StdEncoding.EncodeToString(encoded.Bytes()))
}
