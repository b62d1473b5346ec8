package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/internal/data/assisted"
)

// editing wraps a route that changes the images' folders: the album reads them again before the page gets its answer.
func (s *Studio) editing(f route) route {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		v, err := f(w, r)
		if unread := s.refresh(); err == nil {
			err = unread
		}
		s.classOrder() // edit by edit, so that a rename is seen as one
		return v, err
	}
}

// deciding wraps a route that changes the album's settings.
func (s *Studio) deciding(f route) route {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		v, err := f(w, r)
		return v, errors.Join(err, s.settle())
	}
}

// board answers with the sections of images that the page asks for. It waits a moment for the guesses to follow the last edit.
func (s *Studio) board(w http.ResponseWriter, r *http.Request) (any, error) {
	var q album.Query
	if err := read(w, r, &q); err != nil {
		return nil, err
	}
	if slices.Contains([]string{album.ShowGroups, album.ShowGuesses, album.ShowNew, album.ShowNovel}, q.Show) {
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

// guessedMove is a move with the guess that the page has shown: "" for none, and nil if the request does not say.
type guessedMove struct {
	move
	Guess *string `json:"guess"`
}

// label moves images, each to its own class, as one edit.
func (s *Studio) label(w http.ResponseWriter, r *http.Request) (any, error) {
	var given []guessedMove
	if err := read(w, r, &given); err != nil {
		return nil, err
	}
	moves := make([]move, len(given))
	for i, m := range given {
		moves[i] = m.move
	}
	if err := s.project.findFolders(moves); err != nil {
		return nil, err
	}
	if err := cmp.Or(s.noteAssisted(given), s.settle()); err != nil {
		return nil, err
	}
	names, err := s.project.move(moves)
	return places(moves, names), err
}

// noteAssisted records the labels that are given with a guess in sight.
func (s *Studio) noteAssisted(moves []guessedMove) error {
	paths, record := make([]album.Path, len(moves)), assisted.Record{}
	for i, m := range moves {
		paths[i] = album.Path(m.Path)
	}
	sums, guesses := s.album.Guesses(paths)
	for i, m := range moves {
		switch guess := *cmp.Or(m.Guess, new(guesses[paths[i]])); guess {
		case "":
		case m.To:
			record[sums[paths[i]].String()] = assisted.Accepted
		default:
			record[sums[paths[i]].String()] = assisted.Corrected
		}
	}
	return record.Add(s.project.Folder)
}

// places returns where moved images are now.
func places(moves []move, names []string) []album.Path {
	now := make([]album.Path, len(moves))
	for i, m := range moves {
		now[i] = album.Path{Class: m.To, Name: names[i]}
	}
	return now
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
	if !slices.Contains([]string{album.ShowWrong, album.ShowDuplicates, album.ShowOdd, album.ShowNovel}, body.Board) {
		return nil, refuse("%.40q is not a board of findings", body.Board)
	}
	sums := s.album.Sums(body.Pictures)
	if len(sums) == 0 {
		return nil, fmt.Errorf("%w: it was moved, or cannot be read", ErrMissing)
	}
	return nil, s.project.dismiss(body.Board, sums)
}

// meant is what a page knows of the edit that it wants undone, so that it does not take back one that another tab has made since. All of it is optional.
type meant struct {
	Title   string
	Picture *album.Path // that the edit has moved, where it was before
	Test    bool        // that image may only have been marked in the test set
}

func (m meant) is(title string, touched map[string]bool) bool {
	if m.Picture != nil && !touched[filepath.Join(imagesFolder, m.Picture.Class, filepath.FromSlash(m.Picture.Name))] && !(m.Test && len(touched) <= 2 && touched[testFile]) {
		return false
	}
	return m.Title == "" || m.Title == title
}

// undo answers with the images that it has changed, where they are now.
func (s *Studio) undo(again bool) route {
	undo := s.deciding(s.editing(func(http.ResponseWriter, *http.Request) (any, error) { return nil, s.project.undo(again) }))
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		var m meant
		if err := read(w, r, &m); err != nil && r.ContentLength != 0 {
			return nil, err
		}
		touched, changed := s.project.touched(again), []album.Path{}
		title, redo := s.project.undoable()
		if again {
			title = redo
		}
		if title != "" && !m.is(title, touched) {
			return nil, refuse("nothing was changed, because another edit has come in between: %s", title)
		}
		_, err := undo(w, r)
		for _, f := range s.album.Listing().Files {
			if path := filepath.Join(imagesFolder, f.Class, filepath.FromSlash(f.Name)); touched[path] || touched[labelFile(path)] {
				changed = append(changed, f.Path)
			}
		}
		return changed, err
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
	return nil, s.project.choose(func(c *Choices) { c.Words, c.About = &body.On, body.About })
}

func (s *Studio) retry(http.ResponseWriter, *http.Request) (any, error) {
	s.album.Retry()
	s.assistant.Retry()
	return nil, nil
}

// settle gives the album the user's decisions.
func (s *Studio) settle() error {
	s.settling.Lock()
	defer s.settling.Unlock()
	settings, err := s.project.settings(s.life)
	if err != nil {
		return err
	}
	if s.album.Set(settings); settings.Off {
		return s.refresh()
	}
	return nil
}
