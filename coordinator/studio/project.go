package studio

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"pupil/augment/filetype"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/data/assisted"
	"pupil/internal/data/matters"
	"pupil/internal/learn/unsure"
)

// The names in a project's folder.
const (
	imagesFolder  = assisted.Images
	removedFolder = "removed"
	uploadsFolder = "uploads"
	choicesFile   = "studio.json"
	dismissedFile = "dismissed.json"
	testFile      = "test.json"
	orderFile     = "classes.json"
	historyFile   = "history.jsonl"
	addressFile   = "address.json"
	cacheFolder   = "cache"
	lockFile      = "studio.lock"
)

// Project is the folder of somebody's images and students.
type Project struct {
	Folder string

	lock    *os.File
	mu      sync.Mutex // of changes to the images' folders and to the choices
	busy    map[string]bool
	history history
	index   imageIndex
	edited  Edited
	located atomic.Bool // its task is boxes
}

// Choices are what the user has chosen for the next training.
type Choices struct {
	Minutes   float64           `json:"minutes"`         // that it may take
	Known     bool              `json:"known"`           // it starts from pretrained weights
	Overrides map[string]string `json:"overrides"`       // keys of the job, as --set takes them
	Wanted    int               `json:"wanted"`          // number of the training that is to continue; 0: none
	Shown     int               `json:"shown,omitempty"` // number of the training whose student is in use; 0: the newest

	Where   string      `json:"where,omitempty"`   // the student must run: phone, browser, server or board; "": phone
	Matters matters.Set `json:"matters,omitempty"` // the properties that the labels depend on

	Words *bool  `json:"words,omitempty"` // the classes' names help to sort; nil: the user has not been asked
	About string `json:"about,omitempty"` // what kind of things the classes are
	Task  string `json:"task,omitempty"`  // classes or boxes; "": classes, and the user has not been asked
}

func (c Choices) words() bool { return c.Words != nil && *c.Words }

// Where a student must run. In a browser and on a small board it is a smaller network.
const (
	wherePhone   = "phone"
	whereBrowser = "browser"
	whereServer  = "server"
	whereBoard   = "board"
)

// ErrInUse says that another studio has the folder. Test for it with errors.Is.
var ErrInUse = errors.New("another studio has it open")

// OpenProject opens a project's folder, or makes it. It belongs to this process until Close.
func OpenProject(folder string) (*Project, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	entries, err := system.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	p := &Project{Folder: folder, busy: map[string]bool{}, index: imageIndex{sums: map[string]album.Sum{}}}
	if err := p.adoptKept(); err != nil {
		return nil, err
	}
	if len(entries) > 0 && !p.isOwn(entries) {
		return nil, fmt.Errorf("%s contains other files; choose a new folder, and add the images on the page that opens", folder)
	}
	for _, name := range []string{imagesFolder, uploadsFolder} {
		if err := os.MkdirAll(p.path(name), 0o755); err != nil {
			return nil, err
		}
	}
	if p.lock, err = os.OpenFile(p.path(lockFile), os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return nil, err
	}
	if err := system.Lock(p.lock, false); errors.Is(err, system.ErrLocked) {
		return nil, errors.Join(fmt.Errorf("%s: %w; use its page, or quit it first", folder, ErrInUse), p.lock.Close())
	} else if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", folder, err), p.lock.Close())
	}
	p.tidy()
	choices, _ := p.Choices() // New reports a damaged file
	p.located.Store(choices.Task == taskBoxes)
	if err := cmp.Or(p.loadHistory(), p.markEarlierLabels()); err != nil {
		return nil, errors.Join(err, p.lock.Close())
	}
	return p, nil
}

// isOwn reports whether a folder with some entries is a project. One that no studio has opened must have only images that are in folders already, since the
// studio would move the others.
func (p *Project) isOwn(entries []fs.DirEntry) bool {
	inside, err := system.ReadDir(p.path(imagesFolder))
	if err != nil {
		return false
	}
	if unsure.Sorted(p.Folder) != "" || slices.ContainsFunc([]string{lockFile, choicesFile, historyFile, "training-1"}, func(name string) bool { return isThere(p.path(name)) }) {
		return true
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != imagesFolder && !filetype.Leftover(e.Name()) }) && !slices.ContainsFunc(inside, isLoose)
}

// adoptKept makes a project of a folder of --keep-unsure, with the classes of the model that kept the images. A class that the user removes stays away.
func (p *Project) adoptKept() error {
	opened := unsure.Sorted(p.Folder) != ""
	if err := unsure.Arrange(p.Folder); err != nil || opened {
		return err
	}
	for _, class := range unsure.Classes(p.Folder) {
		if name, err := className(class); err != nil || name != class { // a folder of another name would be a new class
			continue
		}
		if err := os.MkdirAll(p.path(imagesFolder, class), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// Close lets others open the folder.
func (p *Project) Close() error { return p.lock.Close() }

func (p *Project) path(elements ...string) string {
	return filepath.Join(append([]string{p.Folder}, elements...)...)
}

// usualMinutes is how long a training may take unless the user says otherwise.
const usualMinutes = 15

// Choices are those that were made last.
func (p *Project) Choices() (Choices, error) {
	c := Choices{Minutes: usualMinutes, Known: true}
	err := readJSON(p.path(choicesFile), &c)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return c, err
}

// choose changes the choices.
func (p *Project) choose(change func(*Choices)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.change(change)
}

// change is choose for a caller that holds p.mu.
func (p *Project) change(change func(*Choices)) error {
	c, err := p.Choices()
	if err != nil {
		return err
	}
	change(&c)
	return writeJSON(p.path(choicesFile), c)
}

func readJSON(path string, to any) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, to); err != nil {
		return fmt.Errorf("%s: %w; remove it to start again", path, err)
	}
	return nil
}

// readMap returns an empty map if the file is missing.
func readMap[K comparable, V any](path string) (m map[K]V, err error) {
	if err := readJSON(path, &m); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if m == nil {
		m = map[K]V{}
	}
	return m, nil
}

// writeJSON replaces a file as a whole.
func writeJSON(path string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return disk.Write(path, 0o644, disk.Bytes(append(data, '\n')))
}
