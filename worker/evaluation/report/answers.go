package report

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/model"
)

// Answers are what the first network's classifier says of the test images. The page opens with them.
type Answers struct {
	All      []Answer
	Range    *wire.Range // nil: that of the answers' own accuracy
	Findings []string    // sentences that help to judge the accuracy
	Next     []string    // what to try
}

// Answer is the first guess for an image.
type Answer struct {
	Name, Class string
	Guess       model.Guess
	Thumbnail   []byte // JPEG, of the Mistakes; nil: there is none
}

// How many mistakes and weak classes the page shows, and the most classes for which a confusion matrix is of use to the eye.
const (
	mostMistakes = 24
	mostWeak     = 6
	mostShown    = 40
)

// Mistakes are the wrong answers that the page shows, the most confident first. They point into All.
func (a *Answers) Mistakes() (wrong []*Answer) {
	for i, one := range a.All {
		if one.Guess.Class != one.Class {
			wrong = append(wrong, &a.All[i])
		}
	}
	slices.SortStableFunc(wrong, func(x, y *Answer) int { return cmp.Compare(y.Guess.Probability, x.Guess.Probability) })
	return wrong[:min(mostMistakes, len(wrong))]
}

// Source is the thumbnail as a URL.
func (a *Answer) Source() template.URL { return source(a.Thumbnail) }

// tally counts the answers for the images of one class.
type tally struct {
	Class        string
	Right, Total int
	guesses      map[string]int
}

// Share is the part of the images that it gets right.
func (t tally) Share() float64 { return float64(t.Right) / float64(t.Total) }

// TakenFor is the most frequent wrong guess, with its count.
func (t tally) TakenFor() string {
	name, most := "", 0
	for guess, n := range t.guesses {
		if guess != t.Class && (n > most || n == most && guess < name) {
			name, most = guess, n
		}
	}
	return fmt.Sprintf("%s (%d)", name, most)
}

// summary is the top of the page.
type summary struct {
	*Answers
	tally
	Expect string
	Weak   []tally
	Matrix *matrix // nil: there are too many classes
}

// Accuracy is as the commands print it.
func (s *summary) Accuracy() string { return fmt.Sprintf("%.1f%%", 100*s.Share()) }

// Wrong is the number of mistakes.
func (s *summary) Wrong() int { return s.Total - s.Right }

func (a *Answers) summary() *summary {
	if a == nil || len(a.All) == 0 {
		return nil
	}
	s, tallies := &summary{Answers: a}, a.tallies()
	for _, t := range tallies {
		s.Right, s.Total = s.Right+t.Right, s.Total+t.Total
	}
	s.Expect = cmp.Or(a.Range, verdict.Range(verdict.Figures{Classifier: wire.Classifier{Accuracy: new(s.Share()), Images: s.Total}})).Text()
	s.Weak = slices.DeleteFunc(slices.Clone(tallies), func(t tally) bool { return t.Right == t.Total })
	slices.SortStableFunc(s.Weak, func(x, y tally) int { return cmp.Compare(x.Share(), y.Share()) })
	s.Weak, s.Matrix = s.Weak[:min(mostWeak, len(s.Weak))], matrixOf(tallies)
	return s
}

// tallies are sorted by class.
func (a *Answers) tallies() (all []tally) {
	places := map[string]int{}
	for _, one := range a.All {
		if _, ok := places[one.Class]; !ok {
			places[one.Class], all = len(all), append(all, tally{Class: one.Class, guesses: map[string]int{}})
		}
		t := &all[places[one.Class]]
		t.guesses[one.Guess.Class]++
		t.Right, t.Total = t.guesses[t.Class], t.Total+1
	}
	slices.SortFunc(all, func(x, y tally) int { return cmp.Compare(x.Class, y.Class) })
	return all
}

// matrix is a confusion matrix to look at.
type matrix struct {
	Columns []string // the rows' classes, and then those that were only guessed
	Rows    []matrixRow
}

type matrixRow struct {
	tally
	Cells []cell
}

type cell struct {
	Count int
	Shade template.CSS // of the background
	Title string
}

func matrixOf(tallies []tally) *matrix {
	m := &matrix{}
	var guessed []string
	for _, t := range tallies {
		m.Columns = append(m.Columns, t.Class)
		guessed = slices.AppendSeq(guessed, maps.Keys(t.guesses))
	}
	if len(m.Columns) > mostShown {
		return nil
	}
	slices.Sort(guessed)
	m.Columns = append(m.Columns, slices.DeleteFunc(slices.Compact(guessed), func(g string) bool { return slices.Contains(m.Columns, g) })...)
	if len(m.Columns) > mostShown {
		return nil
	}
	for _, t := range tallies {
		row := matrixRow{tally: t}
		for _, guess := range m.Columns {
			row.Cells = append(row.Cells, t.cell(guess))
		}
		m.Rows = append(m.Rows, row)
	}
	return m
}

func (t tally) cell(guess string) cell {
	c := cell{Count: t.guesses[guess]}
	c.Title = fmt.Sprintf("%d of %s of %s classified as %s", c.Count, plural.Count(t.Total, "image"), t.Class, guess)
	switch share := float64(c.Count) / float64(t.Total); {
	case guess == t.Class:
		c.Shade = template.CSS(fmt.Sprintf("background:hsl(150 45%% %.0f%%)", 96-26*share))
	case c.Count > 0: // a tenth of a class is much
		c.Shade = template.CSS(fmt.Sprintf("background:hsl(12 90%% %.0f%%)", 92-26*min(1, 4*share)))
	}
	return c
}
