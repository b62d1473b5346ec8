package studio

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/dash"
	"pupil/coordinator/wire"
	"pupil/internal/heif"
	"pupil/internal/picture"
	"pupil/storage/dataset"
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
	Cluster   string      `json:"cluster"`  // that trains; "": this machine does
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
	for pattern, f := range map[string]func(w http.ResponseWriter, r *http.Request) (any, error){
		"GET /state":            s.state,
		"GET /pictures":         s.pictures,
		"POST /pictures/move":   s.move,
		"POST /classes/add":     s.addClass,
		"POST /classes/rename":  s.renameClass,
		"POST /classes/remove":  s.removeClass,
		"POST /plan":            s.plan,
		"POST /arrived":         s.hasArrived,
		"POST /receive":         s.receive,
		"POST /choices":         s.choices,
		"POST /train":           s.train,
		"POST /stop":            func(http.ResponseWriter, *http.Request) (any, error) { return nil, s.Stop() },
		"GET /students/{n}":     s.student,
		"POST /students/show":   s.show,
		"POST /students/remove": s.removeStudent,
		"GET /mistakes/{n}":     s.mistakes,
		"POST /try":             s.try,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			err := g.check(r)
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
			err := g.check(r)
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
	const most = 64 << 20 // the names of some hundred thousand pictures
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, most))
	if err := d.Decode(to); err != nil {
		return &api.Error{Code: api.Invalid, Text: fmt.Sprintf("the request cannot be read: %v", err)}
	}
	return nil
}

func (s *Studio) state(http.ResponseWriter, *http.Request) (any, error) {
	p := s.project
	st := State{Folder: p.Folder, Limits: limits, Students: []int{}}
	var err error
	if st.Classes, err = p.Classes(); err != nil {
		return nil, err
	}
	if st.Choices, err = p.Choices(); err != nil {
		return nil, err
	}
	all, err := p.trainings()
	if err != nil {
		return nil, err
	}
	for _, n := range all {
		if p.finished(n) {
			st.Students = append(st.Students, n)
		}
	}
	if st.Shown, err = p.shown(); err != nil {
		return nil, err
	}
	if s.config.Cluster != nil {
		st.Cluster = s.config.Cluster.Name
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st.Unpacking = slices.Clone(s.unpacking)
	if s.now != nil {
		now := *s.now
		st.Training = &now
	}
	return st, nil
}

// pictures lists a part of a class's, in the order of their names.
func (s *Studio) pictures(_ http.ResponseWriter, r *http.Request) (any, error) {
	names, err := s.project.Pictures(r.FormValue("class"))
	if err != nil {
		return nil, err
	}
	sortNatural(names)
	from, to := window(r, len(names))
	return map[string]any{"total": len(names), "names": append([]string{}, names[from:to]...)}, nil
}

// window is the part of a list that is asked for.
func window(r *http.Request, total int) (from, to int) {
	const most = 500
	from, _ = strconv.Atoi(r.FormValue("from")) // 0 for what is no number
	count, _ := strconv.Atoi(r.FormValue("count"))
	from = min(max(from, 0), total)
	return from, min(from+min(max(count, 0), most), total)
}

func (s *Studio) move(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		Pictures []Picture
		Class    string
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return s.project.Move(body.Pictures, body.Class)
}

type naming struct{ Class, Name string }

func (s *Studio) addClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return named(s.project.AddClass(body.Name))
}

func (s *Studio) renameClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return named(s.project.RenameClass(body.Class, body.Name))
}

// named tells an error of a name from others.
func named(name string, err error) (any, error) {
	if _, bad := className(name); err != nil && bad != nil && !errors.Is(err, ErrMissing) {
		return nil, notTaken{err}
	}
	return name, err
}

func (s *Studio) removeClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return nil, s.project.RemoveClass(body.Class)
}

func (s *Studio) plan(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		Paths []string
		Class string
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	planned, err := Plan(body.Paths, body.Class)
	if err != nil {
		return nil, notTaken{err}
	}
	return planned, nil
}

// hasArrived says of many files at once what is here of them.
func (s *Studio) hasArrived(w http.ResponseWriter, r *http.Request) (any, error) {
	var uploads []Upload
	if err := read(w, r, &uploads); err != nil {
		return nil, err
	}
	type arrival struct {
		Arrival
		Refused string `json:"refused"`
	}
	out := make([]arrival, len(uploads))
	for i, u := range uploads {
		a, err := s.project.Arrived(u)
		if out[i].Arrival = a; errors.Is(err, ErrNotTaken) {
			out[i].Refused = err.Error()
		} else if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// receive takes a part of a file: the address says of which one, and where it begins.
func (s *Studio) receive(_ http.ResponseWriter, r *http.Request) (any, error) {
	var u Upload
	if err := json.Unmarshal([]byte(r.URL.Query().Get("upload")), &u); err != nil {
		return nil, refuse("its description is damaged: %w", err)
	}
	offset, err := strconv.ParseInt(r.URL.Query().Get("offset"), 10, 64)
	if err != nil {
		return nil, refuse("its offset is damaged: %w", err)
	}
	a, err := s.project.Receive(u, offset, r.Body)
	if err == nil && a.Done && u.Archive {
		select {
		case s.arrived <- struct{}{}:
		default: // it is looked for already
		}
	}
	return a, err
}

func (s *Studio) choices(w http.ResponseWriter, r *http.Request) (any, error) {
	var body Choices
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	const longest = 30 * 24 * 60 // as init has it
	if !(body.Minutes >= 0.1 && body.Minutes <= longest) {
		return nil, refuse("a training takes 0.1 to %d minutes", longest)
	}
	return nil, s.project.choose(func(c *Choices) { c.Minutes, c.Known, c.Overrides = body.Minutes, body.Known, body.Overrides })
}

func (s *Studio) train(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct{ Further bool }
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return nil, s.Train(body.Further)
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
	result, err := s.project.Result(n)
	if err != nil {
		return nil, err
	}
	var config struct {
		Size int
		Crop string
	}
	if err := readJSON(s.project.training(n, runFolder, wire.StudentFolder, "config.json"), &config); err != nil {
		return nil, err
	}
	return struct {
		*Result
		Exports []Export `json:"exports"`
	}{result, exports(config.Size, config.Crop == "squash")}, nil
}

func (s *Studio) show(w http.ResponseWriter, r *http.Request) (any, error) {
	var n int
	if err := read(w, r, &n); err != nil {
		return nil, err
	}
	if !s.project.finished(n) {
		return nil, fmt.Errorf("%w: there is no student %d", ErrMissing, n)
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

// Mistake is a picture that a student takes for another class than it lies in.
type Mistake struct {
	Answer
	Here bool `json:"here"` // it still lies there
}

func (s *Studio) mistakes(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	answers, err := s.project.answers(n)
	if answers = wrong(answers); r.FormValue("trained") != "" {
		answers, err = s.project.suspects(n)
	}
	if err != nil {
		return nil, err
	}
	from, to := window(r, len(answers))
	out := []Mistake{}
	for _, a := range answers[from:to] {
		file, err := s.project.file(a.Picture)
		out = append(out, Mistake{a, err == nil && isThere(file)})
	}
	return map[string]any{"total": len(answers), "mistakes": out}, nil
}

func (s *Studio) thumbnail(w http.ResponseWriter, r *http.Request) error {
	file, err := s.project.file(Picture{r.FormValue("class"), r.FormValue("name")})
	if err != nil {
		return err
	}
	data, tag, err := s.thumbs.of(r.Context(), file)
	if err != nil {
		return err
	}
	for key, value := range map[string]string{
		"Content-Type": "image/jpeg", "ETag": tag, "Cache-Control": "private, no-cache", "X-Content-Type-Options": "nosniff", "Vary": "Authorization",
	} {
		w.Header().Set(key, value)
	}
	if r.Header.Get("If-None-Match") == tag {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	_, _ = w.Write(data) // else the other side has gone
	return nil
}

func (s *Studio) download(w http.ResponseWriter, r *http.Request) error {
	n, err := s.number(r)
	if err != nil {
		return err
	}
	name, data, err := s.export(r.Context(), n, r.PathValue("id"))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	_, _ = w.Write(data) // else the other side has gone
	return nil
}

// try asks the student in use about the picture in a request.
func (s *Studio) try(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.project.shown()
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, fmt.Errorf("%w: there is no student yet", ErrMissing)
	}
	data, err := picture.Shown.Read(r.Body, r.ContentLength)
	if err != nil {
		return nil, notTaken{err}
	}
	if data, err = heif.Convert(r.Context(), data); err != nil {
		return nil, notTaken{err}
	}
	if err := legible(data); err != nil {
		return nil, notTaken{err}
	}
	select {
	case s.trying <- struct{}{}:
		defer func() { <-s.trying }()
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	answers, err := s.classify(ctx, bytes.NewReader(data), s.project.training(n, runFolder, wire.StudentFolder), "--top", "5", "-")
	if err != nil {
		return nil, err
	}
	if len(answers) == 0 {
		return nil, refuse("%s", dataset.ErrImage)
	}
	return answers[0], nil
}
