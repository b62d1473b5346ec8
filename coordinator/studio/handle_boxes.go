package studio

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"pupil/internal/album"
	"pupil/internal/app/assist"
	"pupil/internal/data/target"
	"pupil/internal/task/prelabel"
)

// boxesState is the part of State that only a project with boxes has.
type boxesState struct {
	Revision string         `json:"revision"` // changes with the images and their labels
	Counts   map[string]int `json:"counts"`   // of each class's boxes
	Fault    string         `json:"fault"`    // of the list of classes
	Guesses  assist.Status  `json:"guesses"`
}

// testBatch is the number of test images that are drawn at once. Boxes take longer than classes.
const testBatch = 10

// describeBoxes puts the annotations in place of what the album makes of the folders.
func (s *Studio) describeBoxes(st *State) {
	a := s.annotations.Load()
	st.Boxes = &boxesState{Revision: strconv.FormatUint(a.revision, 36), Counts: a.counts(), Guesses: s.assistant.Status()}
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
	var q album.Query
	if err := read(w, r, &q); err != nil {
		return nil, err
	}
	a := s.annotations.Load()
	var images []annotated
	switch q.Show {
	case album.ShowAll:
		images = a.images
	case "open":
		images = a.where(open)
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
	list := make([]Picture, len(images))
	for i, m := range images {
		list[i] = Picture(m.Path)
	}
	return list, nil
}

// boxed is an image as the editor shows it.
type boxed struct {
	Picture
	Stamp   string         `json:"stamp"`   // the same for the same content
	Version string         `json:"version"` // of its label
	Boxes   []prelabel.Box `json:"boxes"`   // of its label, or else the guesses
	Done    bool           `json:"done"`    // it is annotated
	Pending bool           `json:"pending"` // its guesses do not follow the last edit yet
	Test    bool           `json:"test"`
	Fault   string         `json:"fault"`
}

// showBoxes answers with some images, of which the first is open. Those that are gone are left out.
func (s *Studio) showBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	var wanted []Picture
	if err := read(w, r, &wanted); err != nil {
		return nil, err
	}
	a, shown := s.annotations.Load(), []boxed{}
	guesses, current := s.assistant.Guesses()
	status := s.assistant.Status()
	for i, p := range wanted {
		at, there := a.at[p]
		if !there {
			continue
		}
		m := a.images[at]
		b := boxed{Picture: p, Stamp: m.Stamp(), Version: m.version, Boxes: []prelabel.Box{}, Done: learned(m) || measures(m), Test: m.test, Fault: m.fault}
		if b.Done {
			b.Boxes = prelabel.Given(m.boxes)
		} else if open(m) {
			b.Boxes = append(b.Boxes, guesses[m.sum].Boxes...)
			b.Pending = !current[m.sum] && len(a.classes) > 0 && (status.Source != "" && m.sum != 0 || !status.Settled)
		}
		if shown = append(shown, b); i == 0 {
			s.assistant.Open(m.sum)
		}
	}
	return shown, nil
}

// saveBoxes annotates an image, or takes its annotation away if there is no list of boxes. It answers with the label's new version.
func (s *Studio) saveBoxes(w http.ResponseWriter, r *http.Request) (any, error) {
	const most = 10_000
	var body struct {
		Picture
		Version string
		Boxes   []target.Box
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	a, p := s.annotations.Load(), s.project
	at, there := a.at[body.Picture]
	if !there {
		return nil, fmt.Errorf("%w: it was moved or deleted", ErrMissing)
	}
	m, title := a.images[at], "annotated "+body.Name
	switch {
	case len(body.Boxes) > most:
		return nil, refuse("an image can have up to %d boxes", most)
	case m.version == "":
		return nil, refuse("%s", m.fault)
	case body.Boxes == nil:
		title = "cleared " + body.Name
	case learned(m) || measures(m):
		title = "corrected " + body.Name
	}
	sums, err := s.album.Identify(r.Context(), []album.File{m.File})
	if err != nil {
		return nil, err
	}
	var text string
	err = p.edit(title, func(e *edit) error {
		if err := p.writeBoxes(e, m.path, body.Boxes, body.Version); err != nil {
			return err
		}
		if text, err = readText(labelFile(m.path)); err != nil || !m.test {
			return cmp.Or(err, p.noteAssisted(sums))
		}
		return p.markTest(e, sums, true)
	})
	return versionOf(text), err
}

func (s *Studio) addBoxClass(typed string) (name string, err error) {
	err = s.project.edit("added the class "+typed, func(e *edit) error {
		_, names, err := s.project.addBoxClasses(e, typed)
		name = cmp.Or(names...)
		return err
	})
	return name, err
}
