package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/coordinator/run/remote"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/assisted"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/task"
)

// prepare makes the job, as pupil init does. It works on links to the images, so that the user can continue labelling.
func (s *Studio) prepare(ctx context.Context, there *remote.Client, number int, w *request) error {
	p := s.project
	folder, linked := p.training(number, jobFolder), p.training(number, imagesFolder)
	if err := errors.Join(disk.RemoveAll(folder), disk.RemoveAll(linked)); err != nil { // left by a program that was killed
		return err
	}
	defer disk.RemoveAll(linked)
	c := plan.Config{
		Pictures: linked, Labels: source.Folders, Folder: folder, Minutes: w.Minutes, Matters: w.Matters, Set: w.Overrides,
		Stated:  []string{"matters"}, // so that the page's choice replaces that of an old student
		Version: s.config.Version, Logger: s.config.Logger, WorkerBinary: s.config.Worker,
		Notice:   func(text string) { s.notice(strings.ReplaceAll(text, linked+string(filepath.Separator), "")) },
		Progress: s.meter, Unmapped: true, Command: "pupil studio FOLDER",
	}
	c.Train = project.ShortRuns(c)
	s.change(func(t *Training) { t.Doing = "waiting for the teacher" })
	s.album.AwaitModels(ctx)
	s.album.Settle(ctx)
	gather := s.gatherImages
	if p.located.Load() {
		gather, c.Inclusive = s.gatherBoxes, true // the teacher of classes has seen the images while they were labelled
		s.assistant.AwaitFit(ctx)
	}
	_, err := s.album.Identify(ctx, s.album.Listing().Files) // ahead of the lock, which holds up labelling
	if err == nil {
		err = p.edit("", func(*edit) error { return gather(ctx, number, &c, w) }) // no edit may come between the listing and the links
	}
	if err != nil {
		return err
	}
	if record := p.training(number, assisted.File); isThere(p.path(assisted.File)) && !isThere(record) { // where the planner looks for it
		if err := linkOrCopy(p.path(assisted.File), record); err != nil {
			return err
		}
	}
	if s.config.Cluster != nil {
		if err := planOnCluster(ctx, there, &c); err != nil {
			return err
		}
		w.Run = remote.RunName("studio")
	}
	if w.Made, err = s.makeJob(ctx, c, w); err != nil {
		return errors.New(strings.ReplaceAll(err.Error(), linked, p.path(imagesFolder)))
	}
	for i, l := range w.Made.LeftOut {
		w.Made.LeftOut[i].Picture = strings.TrimPrefix(l.Picture, linked+string(filepath.Separator))
	}
	return writeJSON(p.training(number, requestFile), w)
}

// checkOverrides refuses settings that would stop a training after its preparation. It tries them on the job of the student in use, if that began alike.
func (p *Project) checkOverrides(w request) error {
	var old request
	number, err := p.shown()
	if err != nil || readJSON(p.training(number, requestFile), &old) != nil || old.Known != w.Known {
		return err
	}
	_, err = job.Load(p.training(number, jobFolder, plan.File), w.Overrides)
	if faulty, ok := errors.AsType[*job.Error](err); ok {
		for _, f := range faulty.Faults {
			if slices.ContainsFunc(w.Overrides, func(o string) bool { return strings.HasPrefix(o, f.Key+"=") }) {
				return refuse("the setting %s: %s; change it under Results, in Settings of this training", f.Key, f.Message)
			}
		}
	}
	return nil
}

// gatherImages gives a training all images that it can use, except the test set and its copies, and records which these are.
func (s *Studio) gatherImages(ctx context.Context, number int, c *plan.Config, w *request) error {
	p := s.project
	listing, err := album.List(p.path(imagesFolder))
	if err != nil {
		return err
	}
	test, err := s.untrainable(ctx)
	if err != nil {
		return err
	}
	sums, err := s.album.Identify(ctx, listing.Files)
	if err != nil {
		return err
	}
	now, sumOf := snapshot{map[album.Sum]string{}, map[album.Sum]bool{}}, map[album.File]album.Sum{}
	for i, f := range listing.Files {
		if sumOf[f] = sums[i]; now.Classes[sums[i]] == "" || !album.IsUnsorted(f.Class) {
			now.Classes[sums[i]] = f.Class
		}
	}
	listing = listing.Without(func(f album.File) bool { return test.Has(sumOf[f]) })
	if !s.chooseNetworks(c, w, listing) {
		listing = listing.Without(func(f album.File) bool { return album.IsUnsorted(f.Class) })
	}
	for _, f := range listing.Files {
		now.Used[sumOf[f]] = true
	}
	if err := p.inherit(ctx, now, w.From); err != nil {
		return err
	}
	if err := writeJSON(p.training(number, snapshotFile), now); err != nil {
		return err
	}
	if err := s.planRecall(ctx, c, listing, now.Used); err != nil {
		return err
	}
	return p.link(number, listing)
}

// chooseStudent gives a job the one that the user wants.
func (s *Studio) chooseStudent(c *plan.Config, w *request) {
	switch {
	case w.From > 0:
		c.Start = s.project.training(w.From, runFolder, wire.StudentFolder)
	case !w.Known:
		c.Start = plan.None
	default:
		c.Start, c.Small = s.config.Start, s.config.Start == "" && (w.Where == whereBrowser || w.Where == whereBoard)
	}
}

// chooseNetworks gives a job its student, and the teacher that the page shows. It reports whether the unsorted images take part.
func (s *Studio) chooseNetworks(c *plan.Config, w *request, listing *album.Listing) (unlabelled bool) {
	s.chooseStudent(c, w)
	counts, unsorted := listing.Counts()
	teacher, reader := s.album.Models()
	if w.Words && reader != "" && listing.NeedsWords() && !s.album.WordsIdle() {
		c.Teacher, c.Classes, c.About = reader, listing.Classes, w.About
		c.Assume = "intended" // The page has shown which classes the teacher leaves empty.
		return true
	}
	for i, class := range listing.Classes {
		if counts[i] == 0 {
			s.notice(fmt.Sprintf("The class %q has no images to train on, and is left out.", class))
		}
	}
	c.Teacher = teacher
	if teacher == "" || c.Start == plan.None && unsorted == 0 { // labels teach random weights better than a teacher does
		c.Teacher = plan.None
	}
	if teacher == "" && unsorted > 0 {
		s.notice(fmt.Sprintf("Without a teacher, the student learns only from the labels, and not from the %s.", plural.Count(unsorted, "unsorted image")))
	}
	return teacher != ""
}

// link gives a training its own folder of the images as they are now, and notes the names of the classes.
func (p *Project) link(number int, listing *album.Listing) error {
	for _, f := range listing.Files {
		below := filepath.Join(f.Class, filepath.FromSlash(f.Name))
		if err := linkOrCopy(p.path(imagesFolder, below), p.training(number, imagesFolder, below)); err != nil {
			return err
		}
	}
	return writeJSON(p.training(number, namesFile), ownNames(listing.Classes))
}

// linkOrCopy copies where the file system has no hard links. A file that cannot be found becomes a dangling link, which init reports.
func linkOrCopy(from, to string) error {
	if err := disk.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	real, err := system.RealPath(from)
	if err != nil {
		return os.Symlink(from, to)
	}
	if disk.Link(real, to) == nil || os.Symlink(real, to) == nil {
		return nil
	}
	source, err := os.Open(real)
	if err != nil {
		return err
	}
	defer source.Close()
	return disk.Write(to, 0o644, func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}

// stages has the page's words for the stages of a preparation, by the first word that the commands print for each.
var stages = map[string]string{
	"reading": "reading the images", "packing": "preparing the images", "trying": "checking the teacher against your labels",
	"extracting": "analysing the images", "measuring": "planning the training", "uploading": "sending the images to the cluster",
}

// meter shows on the page what the training does now.
func (s *Studio) meter(what, unit string) task.Progress {
	verb, _, _ := strings.Cut(what, " ")
	s.change(func(t *Training) { t.Doing, t.Done, t.Total, t.Unit = cmp.Or(stages[verb], what), 0, 0, unit })
	return progress{s}
}

// progress shows how far the preparation is.
type progress struct{ studio *Studio }

func (p progress) Set(done, total int) {
	p.studio.change(func(t *Training) { t.Done, t.Total = done, total })
}
func (p progress) Close() {}
