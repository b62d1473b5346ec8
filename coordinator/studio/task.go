package studio

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"slices"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/disk"
	"pupil/internal/task/prelabel"
	"pupil/internal/task/tasks"
)

// The tasks that the page has an editor for.
var (
	taskClasses = tasks.Default.Name()
	taskBoxes   = prelabel.Task.Name()
)

// decided reports whether a project has labels or students, and so keeps its task.
func (p *Project) decided(listing *album.Listing) (bool, error) {
	students, err := p.students()
	if p.located.Load() {
		return len(listing.Files)+len(students) > 0, err
	}
	return len(listing.Classes)+len(students) > 0, err
}

// setTask answers the question of a new project. Unsorted images that are already there move to the folder of a project with boxes.
func (p *Project) setTask(name string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	located := name == taskBoxes
	listing, err := album.List(p.path(imagesFolder))
	if err != nil {
		return err
	}
	changes := located != p.located.Load()
	if decided, err := p.decided(listing); err != nil {
		return err
	} else if decided && changes {
		return refuse("this project is not one for %s, so nothing was added; open a new one with `pupil studio FOLDER` in a terminal", name)
	}
	if err := p.change(func(c *Choices) { c.Task = name }); err != nil || !changes {
		return err
	}

	p.located.Store(located)
	p.index.outdate()
	p.history = history{} // its steps name the other task's folders
	if err := disk.Remove(p.path(historyFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, f := range listing.Files {
		if err := p.moveToBoxes(p.path(imagesFolder, f.Class, filepath.FromSlash(f.Name))); err != nil {
			return err
		}
	}
	return errors.Join(removeEmpty(p.path(imagesFolder, album.Unsorted)), removeEmpty(p.path(imagesFolder, boxedFolder)))
}

func (s *Studio) setTask(w http.ResponseWriter, r *http.Request) (any, error) {
	var name string
	if err := read(w, r, &name); err != nil {
		return nil, err
	}
	if !slices.Contains([]string{taskClasses, taskBoxes}, name) {
		return nil, refuse("the task must be %s or %s, not %.40q", taskClasses, taskBoxes, name)
	}
	return name, s.project.setTask(name)
}

// task is as in State.
func (s *Studio) task(c Choices) (string, error) {
	decided, err := s.project.decided(s.album.Listing())
	if decided {
		return cmp.Or(c.Task, taskClasses), err
	}
	return c.Task, err
}

// otherTask refuses labels that the page cannot show.
func otherTask(name string) error {
	return fmt.Errorf("its labels are %s, which this page cannot edit, so nothing was added. To learn from them, run `pupil train IMAGES FOLDER --task %s` in a terminal",
		tasks.Traits(name).Plural, name)
}
