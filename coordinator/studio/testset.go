package studio

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/plural"
	"pupil/internal/data/assisted"
)

func (p *Project) testSet() (album.TestSet, error) { return readMap[album.Sum, bool](p.path(testFile)) }

// untrainable returns the test set with its near copies, which would teach a student the answers.
func (s *Studio) untrainable(ctx context.Context) (album.TestSet, error) {
	test, err := s.project.testSet()
	if err != nil {
		return nil, err
	}
	return s.album.WithCopies(ctx, test)
}

// markTest puts images into the test set, as labelled or as waiting.
func (p *Project) markTest(e *edit, sums []album.Sum, labelled bool) error {
	set, err := p.testSet()
	if err != nil {
		return err
	}
	for _, sum := range sums {
		set[sum] = labelled
	}
	return e.rewrite(p.path(testFile), set)
}

// testImages returns all of them, also if the teacher has not reached them yet.
func (s *Studio) testImages(ctx context.Context) ([]album.TestImage, error) {
	if !isThere(s.project.path(testFile)) {
		return nil, nil
	}
	_, err := s.album.Identify(ctx, s.album.Listing().Files)
	return s.album.TestImages(), err
}

// blind returns the test images that wait for a label. No prediction may be shown for them.
func (s *Studio) blind() map[album.Path]bool {
	waiting := map[album.Path]bool{}
	if s.project.located.Load() {
		for _, m := range s.annotations.Load().where(func(m annotated) bool { return m.waiting }) {
			waiting[m.Path] = true
		}
		return waiting
	}
	for _, m := range s.album.TestImages() {
		for _, f := range m.Files {
			waiting[f.Path] = m.Label == ""
		}
	}
	return waiting
}

// markEarlierLabels marks all labels as assisted if an earlier build has labelled images without recording which.
func (p *Project) markEarlierLabels() error {
	for _, e := range p.history.done {
		if strings.HasPrefix(e.Title, "labelled ") && !isThere(p.path(assisted.File)) {
			return assisted.Record{assisted.Any: assisted.Accepted}.Add(p.Folder)
		}
	}
	return nil
}

// hasLabel reports whether an image, or a copy of it, has a class or boxes.
func (s *Studio) hasLabel(sum album.Sum) bool {
	a := s.annotations.Load()
	return slices.ContainsFunc(s.album.Find(sum), func(path album.Path) bool {
		if at, located := a.at[path]; located {
			return a.images[at].boxes != nil
		}
		return !album.IsUnsorted(path.Class) && !s.project.located.Load()
	})
}

// drawing is a request for test images.
type drawing struct {
	Count  int
	Drafts []album.Path // that the user has begun to annotate
}

// UnmarshalJSON also takes the count alone.
func (d *drawing) UnmarshalJSON(data []byte) error {
	type fields drawing
	if json.Unmarshal(data, &d.Count) == nil {
		return nil
	}
	return json.Unmarshal(data, (*fields)(d))
}

// drawTest adds a number of random images to the test set. They keep their labels, except that one given beside a guess is asked for again.
func (s *Studio) drawTest(w http.ResponseWriter, r *http.Request) (any, error) {
	var body drawing
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if _, err := s.album.Identify(r.Context(), s.album.Listing().Files); err != nil {
		return nil, err
	}
	record, err := assisted.Read(s.project.Folder)
	if err = cmp.Or(err, s.refresh(), s.settle()); err != nil {
		return nil, err
	}
	a, drafts := s.annotations.Load(), map[album.Sum]bool{}
	for _, p := range body.Drafts {
		if at, there := a.at[p]; there {
			drafts[a.images[at].sum] = true
		}
	}
	sums := s.album.Draw(body.Count, drafts)
	if len(sums) == 0 {
		return nil, refuse("there are too few images to spare any for the test set; click Add images")
	}
	labelled := slices.DeleteFunc(slices.Clone(sums), func(sum album.Sum) bool { return !s.hasLabel(sum) || record.Has(sum.String()) })
	return len(sums), s.project.edit("drew "+plural.Count(len(sums), "test image"), func(e *edit) error {
		return errors.Join(s.project.markTest(e, sums, false), s.project.markTest(e, labelled, true))
	})
}

// labelTest is like label, for test images. Their copies move with them.
func (s *Studio) labelTest(w http.ResponseWriter, r *http.Request) (any, error) {
	var labels map[album.Sum]string
	if err := read(w, r, &labels); err != nil {
		return nil, err
	}
	images, err := s.testImages(r.Context())
	if err != nil {
		return nil, err
	}
	var sums []album.Sum
	var moves []move
	for _, m := range images {
		if to, given := labels[m.Sum]; given {
			sums = append(sums, m.Sum)
			for _, f := range m.Files {
				moves = append(moves, move{f.Path, to})
			}
		}
	}
	if len(sums) == 0 || len(sums) < len(labels) {
		return nil, fmt.Errorf("%w: it is no longer in the test set", ErrMissing)
	}
	p, names := s.project, make([]string, len(moves))
	if err := p.findFolders(moves); err != nil {
		return nil, err
	}
	err = p.edit(titleOf(moves), func(e *edit) error {
		if err := p.moveAll(e, moves, names); err != nil {
			return err
		}
		return p.markTest(e, sums, true)
	})
	return places(moves, names), err
}
