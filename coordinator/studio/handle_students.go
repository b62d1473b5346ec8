package studio

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
	"pupil/internal/job"
	"pupil/internal/net/target"
)

func (s *Studio) choices(w http.ResponseWriter, r *http.Request) (any, error) {
	var body Choices
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	const longest = 30 * 24 * 60 // as init has it
	if !(body.Minutes >= 0.1 && body.Minutes <= longest) {
		return nil, refuse("the training time must be 0.1 to %d minutes", longest)
	}
	if !slices.Contains([]string{"", wherePhone, whereBrowser, whereServer, whereBoard}, body.Where) {
		return nil, refuse("the target must be phone, browser, server or board, not %.40q", body.Where)
	}
	return nil, s.project.choose(func(c *Choices) {
		c.Minutes, c.Known, c.Overrides, c.Where, c.Matters = body.Minutes, body.Known, body.Overrides, body.Where, body.Matters
	})
}

func (s *Studio) train(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct{ Further, Update bool }
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return nil, s.launch(body.Further, body.Update)
}

// number is that of a finished training in an address.
func (s *Studio) number(r *http.Request) (int, error) {
	n, err := strconv.Atoi(r.PathValue("n"))
	if err != nil || !s.project.finished(n) {
		return 0, fmt.Errorf("%w: there is no student %s", ErrMissing, r.PathValue("n"))
	}
	return n, nil
}

func (s *Studio) student(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	if shown, _ := s.project.shown(); n == shown && !s.project.located.Load() { // The test set may have changed.
		s.choosing.Lock()
		err = s.calibrate(r.Context(), n, false)
		if s.choosing.Unlock(); err != nil && r.Context().Err() == nil { // Its results are still worth showing.
			s.config.Logger.Warn("calibrate the student", "number", n, "err", err)
		}
	}
	result, err := s.tested(r.Context(), n)
	if err != nil {
		return nil, err
	}
	offered := slices.DeleteFunc(exports(), func(e Export) bool { return e.ID == target.YOLO && !s.project.located.Load() })
	return struct {
		tested
		Exports []Export `json:"exports"`
	}{result, offered}, nil
}

func (s *Studio) aboutExport(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	return s.describeExport(r.Context(), n, r.PathValue("id"))
}

func (s *Studio) show(w http.ResponseWriter, r *http.Request) (any, error) {
	var n int
	if err := read(w, r, &n); err != nil {
		return nil, err
	}
	if !s.project.finished(n) {
		return nil, fmt.Errorf("%w: there is no student %d", ErrMissing, n)
	}
	before, err := s.project.shown()
	if err == nil {
		err = s.carryRecalls(r.Context(), before, n)
	}
	if err != nil {
		return nil, err
	}
	return nil, s.project.choose(func(c *Choices) { c.Shown = n })
}

func (s *Studio) removeStudent(w http.ResponseWriter, r *http.Request) (any, error) {
	var n int
	if err := read(w, r, &n); err != nil {
		return nil, err
	}
	return nil, s.project.remove(n)
}

// Mistake is an image that a student takes for another class than its label.
type Mistake struct {
	Answer
	Here bool `json:"here"` // it still has that label
}

func (s *Studio) mistakes(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	result, err := s.tested(r.Context(), n)
	if err != nil {
		return nil, err
	}
	answers, err := s.project.answers(n)
	if result.Operated != nil {
		answers = result.Operated.answers
	} else if result.Test != nil {
		answers = result.Test.answers
	}
	answers = wrong(answers)
	if s.project.located.Load() {
		answers = boxMistakes(result.Found)
	} else if r.FormValue("trained") != "" {
		answers, err = s.project.suspects(n)
	}
	if err != nil {
		return nil, err
	}
	blind := s.blind()
	answers = slices.DeleteFunc(answers, func(a Answer) bool { return blind[a.Path] })
	from, to := window(r, len(answers))
	out := []Mistake{}
	for _, a := range answers[from:to] {
		file, err := s.project.file(a.Path)
		out = append(out, Mistake{a, err == nil && isThere(file)})
	}
	return map[string]any{"total": len(answers), "mistakes": out}, nil
}

func (s *Studio) download(w http.ResponseWriter, r *http.Request) error {
	n, err := s.number(r)
	if err != nil {
		return err
	}
	file, err := s.export(r.Context(), n, r.PathValue("id"))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", `attachment; filename="`+file.name+`"`)
	_, _ = w.Write(file.data) // else the other side has gone
	return nil
}

// try asks the student in use about the image in a request.
func (s *Studio) try(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.project.shown()
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, fmt.Errorf("%w: there is no student yet", ErrMissing)
	}
	data, err := imagefile.Shown.Read(r.Body, r.ContentLength)
	if err != nil {
		return nil, rejection{err}
	}
	sum := album.SumOf(data)
	if data, err = heif.Convert(r.Context(), data); err != nil {
		return nil, rejection{err}
	}
	here := s.album.Find(sum)
	if len(here) == 0 { // an upload is stored after its conversion
		here = s.album.Find(album.SumOf(data))
	}
	if len(here) > 0 && s.blind()[here[0]] {
		return nil, refuse("this image is in the test set; label it there first")
	}
	if err := legible(data); err != nil {
		return nil, rejection{err}
	}
	select {
	case s.trying <- struct{}{}:
		defer func() { <-s.trying }()
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	answers, err := s.ask(ctx, n, data)
	if err != nil {
		return nil, err
	}
	if len(answers) == 0 {
		return nil, refuse("%s", imagefile.ErrImage)
	}
	names, err := s.project.names(n)
	return struct {
		Answer
		Here []album.Path `json:"here"` // its copies in the project
	}{names.rename(answers)[0], here}, err
}

// ask returns the answer of a training's model for an image, or none if that cannot be read.
func (s *Studio) ask(ctx context.Context, number int, data []byte) ([]Answer, error) {
	model, student := s.project.modelInUse(number)
	if s.project.located.Load() {
		return tryBoxes(ctx, student, data)
	}
	return classify(ctx, student, question{image: data, top: 5, atRecall: true, explain: job.OfStudent(model)}) // A teacher has no heat maps.
}
