package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"pupil/coordinator/studio/album"
	"pupil/coordinator/studio/assist"
	"pupil/internal/base/plural"
	"pupil/internal/data/assisted"
	"pupil/internal/data/target"
	"pupil/internal/task/prelabel"
)

// boxesState is the part of State that only a project with boxes has.
type boxesState struct {
	Revision string         `json:"revision"` // changes with the images and their labels
	Counts   map[string]int `json:"counts"`   // of each class's boxes
	Fault    string         `json:"fault"`    // of the list of classes
	Guesses  assist.Status  `json:"guesses"`
	Teacher  *boxScore      `json:"teacher"` // of the guesses, on test images; null: not known
}

// testBatch is the number of test images that are drawn at once. Boxes take longer than classes.
const testBatch = 10

// describeBoxes puts the annotations in place of what the album makes of the folders.
func (s *Studio) describeBoxes(st *State) {
	a := s.annotations.Load()
	st.Boxes = &boxesState{Revision: strconv.FormatUint(a.revision, 36), Counts: a.counts(), Guesses: s.assistant.Status(), Teacher: s.scoreGuesses(a)}
	if a.fault != nil {
		st.Boxes.Fault = a.fault.Error()
	}
	st.Classes, st.Order = []Class{}, append([]string{}, a.classes...)
	for _, class := range a.classes {
		st.Classes = append(st.Classes, Class{Name: class})
	}

	test, key := &st.Album.Test, ""
	for _, m := range a.where(measures) {
		key = versionOf(key + m.version)
	}
	test.Key, test.Labelled, test.More = key, len(a.where(measures)), min(test.More, testBatch)
	test.Waiting, test.Due = len(a.where(func(m annotated) bool { return m.waiting })), min(test.Due, testBatch)
	st.Album.Unsorted = len(a.where(open))
	st.Album.Pictures = st.Album.Unsorted + len(a.where(learned))
	st.Album.Findings, st.Album.Settled = map[string]int{}, st.Album.Settled && st.Boxes.Guesses.Settled
}

// listBoxes answers with the images of a board, in their order.
func (s *Studio) listBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	const nextAtOnce = 24
	var q struct {
		album.Query
		Mixed bool // the images to annotate come in random order
	}
	if err := read(w, r, &q); err != nil {
		return nil, err
	}
	a := s.annotations.Load()
	var images []annotated
	switch q.Show {
	case album.ShowAll:
		images = a.images
	case "open":
		if images = a.where(open); q.Mixed {
			images = mixed(images)
		}
	case "done":
		images = a.where(learned)
	case album.ShowTest:
		images = append(a.where(func(m annotated) bool { return m.waiting }), a.where(measures)...)
	case album.ShowClass:
		images = a.where(func(m annotated) bool {
			return learned(m) && slices.ContainsFunc(m.boxes, func(b target.Box) bool { return b.Class == q.Class })
		})
	case album.ShowNext:
		guesses, _ := s.assistant.Guesses()
		images = a.where(open)
		slices.SortStableFunc(images, func(a, b annotated) int { return cmp.Compare(guesses[b.sum].Doubt, guesses[a.sum].Doubt) })
		images = images[:min(len(images), nextAtOnce)]
	default:
		return nil, refuse("there is no board %.40q", q.Show)
	}
	list := make([]album.Path, len(images))
	for i, m := range images {
		list[i] = m.Path
	}
	return list, nil
}

// boxed is an image as the editor shows it.
type boxed struct {
	album.Path
	Stamp   string         `json:"stamp"`           // the same for the same content
	Version string         `json:"version"`         // of its label
	Boxes   []prelabel.Box `json:"boxes"`           // of its label, or else the guesses
	Faint   []prelabel.Box `json:"faint,omitempty"` // the guesses below the usual threshold
	Done    bool           `json:"done"`            // it is annotated
	Pending bool           `json:"pending"`         // its guesses do not follow the last edit yet
	Test    bool           `json:"test"`
	Fault   string         `json:"fault"`
}

// showBoxes answers with some images, of which the first is open. Those that are gone are left out.
func (s *Studio) showBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	var wanted []album.Path
	if err := read(w, r, &wanted); err != nil {
		return nil, err
	}
	a, shown := s.annotations.Load(), []boxed{}
	guesses, current := s.assistant.Guesses()
	status := s.assistant.Status()
	var inSight []album.Sum
	for _, p := range wanted {
		at, there := a.at[p]
		if !there {
			continue
		}
		m := a.images[at]
		b := boxed{Path: p, Stamp: m.Stamp(), Version: m.version, Boxes: []prelabel.Box{}, Done: learned(m) || measures(m), Test: m.test, Fault: m.fault}
		if m.boxes != nil && !(m.waiting && m.guessed) { // A test image is annotated without the guess that was once accepted for it.
			b.Boxes = prelabel.Given(m.boxes)
		} else if open(m) {
			b.Boxes, b.Faint = append(b.Boxes, guesses[m.sum].Boxes...), guesses[m.sum].Faint
			b.Pending = !current[m.sum] && len(a.classes) > 0 && (status.Source != "" && m.sum != 0 || !status.Settled)
		}
		shown, inSight = append(shown, b), append(inSight, m.sum)
	}
	s.assistant.Open(inSight)
	return shown, nil
}

// labelling is what the user has made of an image.
type labelling struct {
	album.Path
	Version string       // of the label that the page has seen
	Boxes   []target.Box // nil takes the annotation away
}

// saveBoxes stores one labelling, and answers with the label's new version.
func (s *Studio) saveBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	var l labelling
	if err := read(w, r, &l); err != nil {
		return nil, err
	}
	a, verb := s.annotations.Load(), "annotated "
	if at, there := a.at[l.Path]; l.Boxes == nil {
		verb = "cleared "
	} else if there && (learned(a.images[at]) || measures(a.images[at])) {
		verb = "corrected "
	}
	var version string
	err := s.project.edit(verb+l.Name, func(e *edit) (err error) {
		version, err = s.annotate(r.Context(), e, l)
		return err
	})
	return version, err
}

// acceptBoxes stores many labellings as one edit. It answers for each with the reason why it was refused, or with "".
func (s *Studio) acceptBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	var all []labelling
	if err := read(w, r, &all); err != nil {
		return nil, err
	}
	reasons := make([]string, len(all))
	return reasons, s.project.edit("accepted "+plural.Count(len(all), "image"), func(e *edit) error {
		for i, l := range all {
			if _, err := s.annotate(r.Context(), e, l); errors.Is(err, ErrBusy) || errors.Is(err, ErrMissing) || errors.Is(err, ErrNotTaken) {
				reasons[i] = err.Error()
			} else if err != nil {
				return err
			}
		}
		return nil
	})
}

// annotate writes an image's label, and returns its new version.
func (s *Studio) annotate(ctx context.Context, e *edit, l labelling) (version string, err error) {
	const most = 10_000
	a, p := s.annotations.Load(), s.project
	at, there := a.at[l.Path]
	if !there {
		return "", fmt.Errorf("%w: it was moved or deleted", ErrMissing)
	}
	m := a.images[at]
	switch {
	case len(l.Boxes) > most:
		return "", refuse("an image can have up to %d boxes", most)
	case m.version == "":
		return "", refuse("%s", m.fault)
	}
	sums, err := s.album.Identify(ctx, []album.File{m.File})
	if err != nil {
		return "", err
	}
	if err := p.writeBoxes(e, m.path, l.Boxes, l.Version); err != nil {
		return "", err
	}
	text, err := readText(labelFile(m.path))
	if err != nil || !m.test {
		kind := assisted.Own
		if guesses, _ := s.assistant.Guesses(); open(m) {
			if _, shown := guesses[sums[0]]; shown {
				kind = assisted.Accepted // even a corrected image keeps the edges and the omissions of the guess
			}
		}
		return versionOf(text), cmp.Or(err, assisted.Record{sums[0].String(): kind}.Add(p.Folder))
	}
	return versionOf(text), p.markTest(e, sums, true)
}

func (s *Studio) addBoxClass(typed string) (name string, err error) {
	err = s.project.edit("added the class "+typed, func(e *edit) error {
		_, names, err := s.project.addBoxClasses(e, typed)
		name = cmp.Or(names...)
		return err
	})
	return name, err
}
