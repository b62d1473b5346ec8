package studio

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"pupil/internal/album"
)

// editing wraps a route that changes the images' folders: the album reads them again before the page gets its answer.
func (s *Studio) editing(f route) route {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		v, err := f(w, r)
		if unread := s.album.Refresh(); err == nil {
			err = unread
		}
		return v, err
	}
}

// board answers with the sections of images that the page asks for. It waits a moment for the guesses to follow the last edit.
func (s *Studio) board(w http.ResponseWriter, r *http.Request) (any, error) {
	var q album.Query
	if err := read(w, r, &q); err != nil {
		return nil, err
	}
	if q.Show == album.ShowGroups || q.Show == album.ShowGuesses {
		brief, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		s.album.Settle(brief)
	}
	revision := s.album.Revision()
	sections, err := s.album.Board(r.Context(), q)
	if errors.Is(err, album.ErrQuery) {
		err = rejection{err}
	}
	return map[string]any{"revision": revision, "sections": append([]album.Section{}, sections...)}, err
}

// label moves images, each to its own class, as one edit.
func (s *Studio) label(w http.ResponseWriter, r *http.Request) (any, error) {
	var moves []move
	if err := read(w, r, &moves); err != nil {
		return nil, err
	}
	folders := map[string]string{"": ""}
	for i, m := range moves {
		if _, known := folders[m.To]; !known {
			folder, err := s.project.folderFor(m.To)
			if err != nil {
				return nil, rejection{err}
			}
			folders[m.To] = folder
		}
		moves[i].To = folders[m.To]
	}
	return s.project.move(moves)
}

// dismiss remembers that a board of findings is wrong about some images.
func (s *Studio) dismiss(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		Board    string
		Pictures []album.Path
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if !slices.Contains([]string{album.ShowWrong, album.ShowDuplicates, album.ShowOdd}, body.Board) {
		return nil, refuse("%.40q is not a board of findings", body.Board)
	}
	sums := s.album.Sums(body.Pictures)
	if len(sums) == 0 {
		return nil, fmt.Errorf("%w: it was moved, or cannot be read", ErrMissing)
	}
	return nil, errors.Join(s.project.dismiss(body.Board, sums), s.settle())
}

func (s *Studio) undo(again bool) route {
	return func(http.ResponseWriter, *http.Request) (any, error) {
		err := s.project.undo(again)
		return nil, errors.Join(err, s.settle())
	}
}

// words turns sorting by the classes' names on or off.
func (s *Studio) words(w http.ResponseWriter, r *http.Request) (any, error) {
	const longest = 200
	var body struct {
		On    bool
		About string
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if len(body.About) > longest {
		return nil, refuse("describe the classes in at most %d characters", longest)
	}
	if err := s.project.choose(func(c *Choices) { c.Words, c.About = &body.On, body.About }); err != nil {
		return nil, err
	}
	return nil, s.settle()
}

func (s *Studio) retry(http.ResponseWriter, *http.Request) (any, error) {
	s.album.Retry()
	return nil, nil
}

// settle gives the album the user's decisions.
func (s *Studio) settle() error {
	settings, err := s.project.settings()
	if err == nil {
		s.album.Set(settings)
	}
	return err
}
