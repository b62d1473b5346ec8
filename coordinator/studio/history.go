package studio

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const longestHistory = 200 // edits

// history is guarded by Project.mu.
type history struct {
	done, undone []event
	grows        time.Time // until when further uploads join the last edit
}

// Edited tells a page whether its request has changed anything, and what. It leaves uploads out, which go on meanwhile.
type Edited struct {
	Count int    `json:"count"` // of the edits since the studio was started
	Title string `json:"title"` // of the last one
}

func (p *Project) lastEdit() Edited {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.edited
}

// edit collects the steps of one thing that the user does to the folder.
type edit struct {
	root  string
	steps []step
}

// edit makes a change. What it has done before an error can be undone too.
func (p *Project) edit(title string, change func(*edit) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := &edit{root: p.Folder}
	err := change(e)
	if len(e.steps) > 0 {
		p.history.grows, p.edited = time.Time{}, Edited{p.edited.Count + 1, title}
		p.index.outdate()
	}
	return errors.Join(err, p.record(event{eventEdit, title, e.steps}))
}

// upload is like edit, but joins the images that arrive one after the other. The caller holds p.mu.
func (p *Project) upload(change func(*edit) error) error {
	const pause = 10 * time.Second
	e, kind := &edit{root: p.Folder}, eventEdit
	if time.Now().Before(p.history.grows) {
		kind = eventMore
	}
	err := change(e)
	if len(e.steps) > 0 {
		p.history.grows = time.Now().Add(pause)
	}
	return errors.Join(err, p.record(event{kind, "added images", e.steps}))
}

// take takes a step that is given with absolute paths.
func (e *edit) take(s step) error {
	below := func(path string) string {
		return strings.TrimPrefix(strings.TrimPrefix(path, e.root), string(filepath.Separator))
	}
	s.Path, s.Other = below(s.Path), below(s.Other)
	err := s.apply(e.root, true)
	if err == nil {
		e.steps = append(e.steps, s)
	}
	return err
}

func (e *edit) rename(from, to string) error {
	return e.take(step{Kind: stepMove, Path: from, Other: to})
}

// setAside moves a file or folder to a free name in a folder of removed ones, and returns that name.
func (e *edit) setAside(from, folder, name string) (string, error) {
	name = free(folder, name)
	return name, e.take(step{Kind: stepDiscard, Path: from, Other: filepath.Join(folder, name)})
}

// add moves an upload into its place. Undone, it goes among the removed images, but not into a class's folder there, which other edits may move.
func (e *edit) add(upload, path string) error {
	err := e.take(step{Kind: stepAdd, Path: path, Other: upload})
	if err == nil {
		e.steps[len(e.steps)-1].Other = filepath.Join(removedFolder, filepath.Base(path))
	}
	return err
}

// makeFolder makes one, unless it is there. Undone, it stays if something has been put into it.
func (e *edit) makeFolder(path string) error {
	if isFolder(path) {
		return nil
	}
	return e.take(step{Kind: stepMkdir, Path: path})
}

// rewrite replaces a file with the JSON of a value.
func (e *edit) rewrite(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return e.write(path, string(text)+"\n")
}

// write replaces a file's text, or for "" removes the file.
func (e *edit) write(path, text string) error {
	before, err := readText(path)
	if err != nil || before == text {
		return err
	}
	return e.take(step{Kind: stepWrite, Path: path, Before: before, After: text})
}

// undo takes the last edit back, or with again does the last undone one once more.
func (p *Project) undo(again bool) (failed error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	edits, kind, order := p.history.done, eventUndo, slices.Backward[[]step]
	if again {
		edits, kind, order = p.history.undone, eventRedo, slices.All[[]step]
	}
	if len(edits) == 0 {
		return fmt.Errorf("%w: there is nothing to undo or redo", ErrBusy)
	}
	e := edits[len(edits)-1]
	for i := range order(e.Steps) {
		if err := e.Steps[i].apply(p.Folder, again); failed == nil && err != nil { // the other files are not to blame
			failed = fmt.Errorf("part of %q was left unchanged: %w", e.Title, err)
		}
	}
	e.Kind, p.history.grows = kind, time.Time{}
	p.index.outdate()
	return errors.Join(failed, p.record(e))
}

// touched returns the paths of the edit that undo would take.
func (p *Project) touched(again bool) map[string]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	edits, paths := p.history.done, map[string]bool{}
	if again {
		edits = p.history.undone
	}
	if len(edits) > 0 {
		for _, s := range edits[len(edits)-1].Steps {
			paths[s.Path], paths[s.Other] = true, true
		}
	}
	return paths
}

// undoable returns the titles of the edits that undo and redo would take; "": none.
func (p *Project) undoable() (undo, redo string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := func(edits []event) string {
		if len(edits) == 0 {
			return ""
		}
		return edits[len(edits)-1].Title
	}
	return last(p.history.done), last(p.history.undone)
}
