package studio

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"pupil/coordinator/studio/album"
)

// images lists a part of a class's, in the order of their names.
func (s *Studio) images(_ http.ResponseWriter, r *http.Request) (any, error) {
	names, err := s.project.Pictures(r.FormValue("class"))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(names, album.Natural)
	from, to := window(r, len(names))
	return map[string]any{"total": len(names), "names": append([]string{}, names[from:to]...)}, nil
}

// window is the part of a list that is asked for.
func window(r *http.Request, total int) (from, to int) {
	const most = 500
	from, _ = strconv.Atoi(r.FormValue("from")) // 0 for what is not a number
	count, _ := strconv.Atoi(r.FormValue("count"))
	from = min(max(from, 0), total)
	return from, min(from+min(max(count, 0), most), total)
}

func (s *Studio) move(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		Pictures []album.Path
		Class    string
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	return s.project.Move(body.Pictures, body.Class)
}

type naming struct {
	Class, Name string
	Merge       bool // the user has agreed to join another class of that name
}

func (s *Studio) addClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if s.project.located.Load() {
		return s.addBoxClass(body.Name)
	}
	return named(s.project.AddClass(body.Name))
}

func (s *Studio) renameClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if s.project.located.Load() {
		return s.project.renameBoxClass(body.Class, cmp.Or(body.Name, " "), body.Merge) // a blank name is refused
	}
	name, err := s.project.folderFor(body.Name)
	if err == nil && !body.Merge && name != body.Class && (album.IsUnsorted(name) || isFolder(s.project.path(imagesFolder, name))) {
		return nil, nameTaken(name)
	}
	return named(s.project.RenameClass(body.Class, body.Name))
}

// named distinguishes an error of a name from others.
func named(name string, err error) (any, error) {
	if _, bad := className(name); err != nil && bad != nil && !errors.Is(err, ErrMissing) {
		return nil, rejection{err}
	}
	return name, err
}

func (s *Studio) removeClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body naming
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if s.project.located.Load() {
		return s.project.renameBoxClass(body.Class, "", false)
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
		return nil, rejection{err}
	}
	return planned, nil
}

// labelled says whether some files seem to come with labels other than their folders. The page then sends them as one archive.
func (s *Studio) labelled(w http.ResponseWriter, r *http.Request) (any, error) {
	var paths []string
	err := read(w, r, &paths)
	return hasLabels(paths), err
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
		out[i].Arrival = a
		if errors.Is(err, ErrNotTaken) {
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
	s.uploaded.Store(true)
	if err == nil && a.Done && u.Archive {
		select {
		case s.arrived <- struct{}{}:
		default: // it is looked for already
		}
	}
	return a, err
}

func (s *Studio) thumbnail(w http.ResponseWriter, r *http.Request) error {
	file, err := s.project.file(album.Path{Class: r.FormValue("class"), Name: r.FormValue("name")})
	if err != nil {
		return err
	}
	side := thumbnailSide
	if r.FormValue("full") != "" {
		side = fullSide
	} else if r.FormValue("large") != "" {
		side = previewSide
	}
	data, tag, err := s.thumbs.of(r.Context(), file, side)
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
