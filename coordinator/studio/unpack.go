package studio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/disk"
	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/internal/task/prelabel"
	"pupil/internal/task/tasks"
)

// Unpacking is an archive whose images are taken out.
type Unpacking struct {
	Name    string       `json:"name"`
	Done    int          `json:"done"`     // images
	Total   int          `json:"total"`    // 0: not known yet
	Fates   map[Fate]int `json:"fates"`    // of the images
	LeftOut []LeftOut    `json:"left_out"` // with at most mostListed reasons
	Notes   []string     `json:"notes"`
	Error   string       `json:"error"` // why it could not be read
	Over    bool         `json:"over"`
}

// LeftOut is an image that was not taken.
type LeftOut struct {
	Picture string `json:"picture"`
	Reason  string `json:"reason"`
}

const mostListed = 100 // images that are named, of those left out

// The folder of an archive that is here as a whole has an ending that says so, and in it the file, under its name, and what it said of itself.
const (
	wholeEnding = ".whole"
	looseEnding = ".loose" // it is made, or goes: one that is left over is no use
	aboutFile   = "about.json"
)

// tidy removes what a killed program has left over. Later on such folders may be in use.
func (p *Project) tidy() {
	left, _ := p.uploads(looseEnding)
	for _, path := range left {
		_ = disk.RemoveAll(path) // it is in nobody's way, and is tried again at the next start
	}
}

// waiting are the folders of archives that are not unpacked yet.
func (p *Project) waiting() ([]string, error) { return p.uploads(wholeEnding) }

func (p *Project) uploads(ending string) (paths []string, err error) {
	entries, err := system.ReadDir(p.path(uploadsFolder))
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ending {
			paths = append(paths, p.path(uploadsFolder, e.Name()))
		}
	}
	return paths, err
}

// collect gives an archive that is here as a whole its folder.
func (p *Project) collect(u Upload, part string) error {
	folder := part + looseEnding
	if err := disk.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := writeJSON(filepath.Join(folder, aboutFile), u); err != nil {
		return err
	}
	if err := disk.Rename(part, filepath.Join(folder, archiveName(u))); err != nil {
		return err
	}
	return disk.Rename(folder, part+wholeEnding)
}

// archiveName is one by which folders in the archive can be named.
func archiveName(u Upload) string {
	if strings.HasSuffix(strings.ToLower(u.Name), teachableEnding) {
		return u.Name + ".zip"
	}
	return u.Name
}

// unpack takes the images out of an archive, by the code of pupil data import, and removes it. One that was interrupted begins afresh: what
// is here stays as it is. Progress goes to report.
func (p *Project) unpack(ctx context.Context, folder string, report func(Unpacking)) error {
	var u Upload
	if err := readJSON(filepath.Join(folder, aboutFile), &u); err != nil {
		return err
	}
	now := Unpacking{Name: u.Name, Fates: map[Fate]int{}, LeftOut: []LeftOut{}, Notes: []string{}}
	report(now)
	err := p.takeOut(ctx, filepath.Join(folder, archiveName(u)), u, &now, report)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	now.Over = true
	if err != nil {
		now.Error = plain.Short(strings.ReplaceAll(err.Error(), folder+string(filepath.Separator), ""))
	}
	report(now)
	loose := strings.TrimSuffix(folder, wholeEnding) + looseEnding
	if err := disk.Rename(folder, loose); err != nil {
		return err
	}
	return disk.RemoveAll(loose)
}

func (p *Project) takeOut(ctx context.Context, archive string, u Upload, now *Unpacking, report func(Unpacking)) (err error) {
	options := source.Options{Loose: u.Unsorted}
	if u.Class != "" { // the user has said what all of them are
		options.Labels = source.None
	}
	parts, err := intake.OpenParts(ctx, archive, options)
	if errors.Is(err, source.ErrNotClasses) && u.Unsorted { // the page has no flag to say what they are
		if u.Fallback == "" {
			now.Notes = append(now.Notes, "its folders do not look like classes, so its images are unsorted")
		}
		parts, err = intake.OpenParts(ctx, archive, source.Options{Labels: source.None})
	}
	if other, ok := errors.AsType[*target.OtherError](err); ok && other.Task != taskBoxes {
		return otherTask(other.Task)
	} else if ok {
		parts, err = prelabel.Task.Read(ctx, intake.At(archive, source.Options{}))
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, parts.Close()) }()
	switch name := parts[0].Task; {
	case u.Class != "":
	case name == taskBoxes:
		err = p.setTask(name)
	case !tasks.Traits(name).ByClass:
		err = otherTask(name)
	case p.located.Load() && len(parts[0].Classes) > 0:
		now.Notes = append(now.Notes, "its classes say nothing about where things are, so its images are not annotated")
	}
	if u.Fallback != "" && !p.ownClasses(parts, u.Name) {
		u.Class = u.Fallback
	} else if u.Fallback != "" {
		now.Notes = append(now.Notes, "its images come with classes of their own, which they keep")
	} else if u.Class == "" && u.Unsorted && !p.located.Load() && oneFolder(parts, u.Name) {
		u.Class = album.Unsorted
		now.Notes = append(now.Notes, "it has only one folder, so its images are unsorted; if they all show one thing, drop it on that class")
	}
	for i := 0; err == nil && i < len(parts); i++ {
		err = p.takePart(ctx, parts[i], filepath.Dir(archive), u, now, report)
	}
	return err
}

// ownClasses reports whether an archive's images say what they are. A single folder does so only if the project has that class.
func (p *Project) ownClasses(parts dataset.Parts, archive string) bool {
	classes := parts[0].Classes
	return len(classes) > 0 && (!oneFolder(parts, archive) || isFolder(p.path(imagesFolder, fileName(classes[0]))))
}

// oneFolder reports whether the only class of an archive's images is the name of a folder, which may as well be that of a holiday or a camera.
func oneFolder(parts dataset.Parts, archive string) bool {
	classes := parts[0].Classes
	if len(classes) != 1 || strings.HasSuffix(strings.ToLower(archive), teachableEnding) {
		return false
	}
	return !slices.ContainsFunc(parts[0].Images, func(m dataset.Image) bool {
		return m.Label >= 0 && !strings.Contains(filepath.ToSlash(m.Origin), classes[0]+"/")
	})
}

func (p *Project) takePart(ctx context.Context, s *dataset.Source, folder string, u Upload, now *Unpacking, report func(Unpacking)) error {
	leave := func(origin, reason string) {
		if len(now.LeftOut) < mostListed {
			now.LeftOut = append(now.LeftOut, LeftOut{plain.Short(strings.TrimPrefix(origin, folder+string(filepath.Separator))), plain.Short(reason)})
		}
	}
	now.Total += len(s.Images)
	now.Notes = append(now.Notes, source.Unread(s.Others)...)
	for _, r := range s.Refused {
		leave(r.Origin, r.Reason)
	}
	var test []album.Sum
	for _, m := range s.Images {
		class := u.Class
		switch {
		case class != "":
		case p.located.Load():
			class = boxedFolder
		case m.Label >= 0:
			class = s.Classes[m.Label]
		case u.Unsorted, len(s.Classes) > 0, album.IsUnsorted(strings.Split(m.Name, "/")[0]):
			class = album.Unsorted
		default: // it has no folders: its own name says what the images show
			class, _, _ = strings.Cut(u.Name, ".")
		}
		here, sum, err := p.add(ctx, class, m)
		if err == nil {
			now.Fates[here.Fate]++
		}
		if err == nil && m.Target != "" && p.located.Load() {
			if err = p.takeBoxes(s, m, p.imagePath(here.Path)); err == nil && s.Split == splitname.Test {
				test = append(test, sum)
			}
		}
		if errors.Is(err, ErrNotTaken) || errors.Is(err, imagefile.ErrImage) || errors.Is(err, errKept) {
			leave(m.Origin, err.Error())
		} else if err != nil {
			return err
		}
		now.Done++
		report(*now)
	}
	if test == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.upload(func(e *edit) error { return p.markTest(e, test, true) })
}

// add puts an image of an archive into its class.
func (p *Project) add(ctx context.Context, class string, m dataset.Image) (here Arrival, sum album.Sum, err error) {
	if class, err = className(class); err != nil {
		return here, 0, rejection{err}
	}
	data, err := m.Read(ctx)
	if err != nil {
		return here, 0, err
	}
	if err := legible(data); err != nil {
		return here, 0, rejection{err}
	}
	mark, err := markOf(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return here, 0, err
	}
	file, err := disk.Temporary(p.path(uploadsFolder, "image-"), 0o644, false, disk.Bytes(data)) // to flush each of thousands takes minutes
	if err != nil {
		return here, 0, err
	}
	name, sum := m.Name, album.SumOf(data)
	if p.located.Load() { // its folders are those of a format, such as images/train
		name = path.Base(name)
	}
	here, err = p.keep(file, Upload{Class: class, Name: imageName(name), Size: int64(len(data)), Mark: mark}, sum)
	if err != nil {
		return here, 0, fmt.Errorf("%s: %w", m.Origin, err)
	}
	return here, sum, nil
}
