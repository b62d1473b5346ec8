package studio

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"pupil/coordinator/api"
	"pupil/coordinator/dash"
	"pupil/coordinator/studio/album"
)

//go:embed page
var page embed.FS

// State is what the page shows.
type State struct {
	Folder    string      `json:"folder"`
	Limits    Limits      `json:"limits"`
	Classes   []Class     `json:"classes"`
	Unpacking []Unpacking `json:"unpacking"`
	Choices   Choices     `json:"choices"`
	Training  *Training   `json:"training"` // null: none is under way
	Students  []int       `json:"students"` // numbers of the finished trainings, the newest first
	Shown     int         `json:"shown"`    // of the one in use; 0: none
	Tuned     int64       `json:"tuned"`    // counts the choices of a model or a recall
	Cluster   string      `json:"cluster"`  // that trains; "": this machine does

	Task   string       `json:"task"`  // classes or boxes; "": the user has not been asked
	Boxes  *boxesState  `json:"boxes"` // null for classes
	Album  album.Status `json:"album"`
	Undo   string       `json:"undo"` // what /undo would take back; "": nothing
	Redo   string       `json:"redo"`
	Edited Edited       `json:"edited"`

	Order []string    `json:"order"` // the classes by their digits; "": a free one
	News  *album.News `json:"news"`  // since the student in use was trained; null: there is none
}

// route answers a request with a value for JSON.
type route func(w http.ResponseWriter, r *http.Request) (any, error)

func (s *Studio) routes() map[string]route {
	return map[string]route{
		"GET /state": s.state,

		"GET /pictures":        s.images,
		"POST /pictures/move":  s.editing(s.move),
		"POST /classes/add":    s.editing(s.addClass),
		"POST /classes/rename": s.editing(s.renameClass),
		"POST /classes/split":  s.editing(s.splitClass),
		"POST /classes/remove": s.editing(s.removeClass),
		"POST /plan":           s.plan,
		"POST /labelled":       s.labelled,
		"POST /arrived":        s.hasArrived,
		"POST /receive":        s.receive,

		"POST /board":   s.board,
		"POST /label":   s.editing(s.label),
		"POST /dismiss": s.deciding(s.dismiss),
		"POST /undo":    s.undo(false),
		"POST /redo":    s.undo(true),
		"POST /words":   s.deciding(s.words),
		"POST /retry":   s.retry,

		"POST /task":         s.deciding(s.editing(s.setTask)),
		"POST /boxes/list":   s.listBoxes,
		"POST /boxes/show":   s.showBoxes,
		"POST /boxes/save":   s.deciding(s.saveBoxes),
		"POST /boxes/accept": s.deciding(s.acceptBoxes),

		"POST /test/draw":  s.deciding(s.drawTest),
		"POST /test/label": s.deciding(s.editing(s.labelTest)),

		"POST /choices":                s.choices,
		"POST /train":                  s.train,
		"POST /stop":                   func(http.ResponseWriter, *http.Request) (any, error) { return nil, s.Stop() },
		"GET /students/{n}":            s.student,
		"GET /students/{n}/about/{id}": s.aboutExport,
		"POST /students/{n}/best":      s.chooseModel,
		"GET /students/{n}/recall":     s.recall,
		"POST /students/{n}/recall":    s.chooseRecall,
		"POST /students/show":          s.deciding(s.show),
		"POST /students/remove":        s.deciding(s.removeStudent),
		"GET /mistakes/{n}":            s.mistakes,
		"POST /try":                    s.try,
	}
}

// Handler is the page and its interface.
func (s *Studio) Handler(g *guard) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", dash.Files(page, "/studio/"))
	mux.Handle("GET /studio/", dash.Files(page, "/studio/"))
	mux.Handle("GET /dash/", dash.Page()) // what the two pages share
	mux.HandleFunc("POST /enter", func(w http.ResponseWriter, r *http.Request) {
		var key string
		err := read(w, r, &key)
		if err == nil {
			key, err = g.enter(key)
		}
		answer(w, key, err)
	})
	routes := s.routes()
	routes["GET /secret"] = func(http.ResponseWriter, *http.Request) (any, error) { return g.secret, nil }
	for pattern, f := range routes {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			err := g.check(w, r)
			var v any
			if err == nil {
				v, err = f(w, r)
			}
			answer(w, v, err)
		})
	}
	for pattern, f := range map[string]func(w http.ResponseWriter, r *http.Request) error{
		"GET /thumbnail":            s.thumbnail,
		"GET /students/{n}/as/{id}": s.download,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			err := g.check(w, r)
			if err == nil {
				err = f(w, r)
			}
			if err != nil {
				answer(w, nil, err)
			}
		})
	}
	return own(mux)
}

func answer(w http.ResponseWriter, v any, err error) {
	var said *api.Error
	switch {
	case err == nil:
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(v) // else the other side has gone
		return
	case errors.As(err, &said):
	case errors.Is(err, ErrMissing):
		said = &api.Error{Code: api.NotFound, Text: err.Error()}
	case errors.Is(err, ErrNotTaken):
		said = &api.Error{Code: api.Invalid, Text: err.Error()}
	case errors.Is(err, ErrBusy), errors.Is(err, ErrOffset):
		said = &api.Error{Code: api.Refused, Text: err.Error()}
	default:
		said = &api.Error{Code: api.Internal, Text: err.Error()}
	}
	said.Write(w)
}

// read takes the JSON of a request.
func read(w http.ResponseWriter, r *http.Request, to any) error {
	const most = 64 << 20 // the names of some hundred thousand images
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, most))
	if err := d.Decode(to); err != nil {
		return &api.Error{Code: api.Invalid, Text: fmt.Sprintf("the request cannot be read: %v", err)}
	}
	return nil
}

func (s *Studio) state(http.ResponseWriter, *http.Request) (any, error) {
	p := s.project
	st := State{Folder: p.Folder, Limits: limits, Edited: p.lastEdit(), Tuned: s.tuned.Load()}
	var err error
	if uploaded := s.uploaded.Swap(false); uploaded || s.album.Stale() {
		if err := p.gather(); err != nil {
			s.config.Logger.Warn("move loose images to the unsorted ones", "err", err)
		}
		if uploaded { // An upload may have chosen the task, or changed the test set.
			err = s.settle()
		}
		if err == nil && !(uploaded && p.located.Load()) { // For boxes, settle has done that.
			err = s.refresh()
		}
		if err != nil {
			return nil, err
		}
	}
	st.Undo, st.Redo = p.undoable()
	if st.Choices, err = p.Choices(); err != nil {
		return nil, err
	}
	if st.Task, err = s.task(st.Choices); err != nil {
		return nil, err
	}
	if st.Album = s.album.Status(); st.Task == taskBoxes { // an upload may be choosing the task right now, and the state must agree with itself
		s.describeBoxes(&st)
	} else {
		st.Classes, st.Order = classesOf(s.album.Pool()), s.classOrder()
	}
	if st.Students, err = p.students(); err != nil {
		return nil, err
	}
	if st.Shown, err = p.shown(); err != nil {
		return nil, err
	}
	if st.Shown > 0 {
		st.News = s.news(st.Shown)
	}
	if s.config.Cluster != nil {
		st.Cluster = s.config.Cluster.Name
	}
	blind := s.blind()
	s.mu.Lock()
	defer s.mu.Unlock()
	st.Unpacking = slices.Clone(s.unpacking)
	if s.now != nil {
		now := *s.now
		now.Samples = slices.DeleteFunc(slices.Clone(now.Samples), func(a Answer) bool { return blind[a.Path] })
		st.Training = &now
	}
	return st, nil
}
