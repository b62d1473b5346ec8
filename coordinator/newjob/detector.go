package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/augment"
	"pupil/coordinator/recipe"
	"pupil/internal/app/extract"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/target"
	"pupil/internal/models/stock"
	"pupil/internal/task/detector"
	"pupil/internal/task/scene"
	"pupil/internal/task/tasks"
	"pupil/storage/dataset"
)

// This file holds the teacher that finds objects by their names.

// openDetector returns the user's teacher, or else the default detector.
func (m *maker) openDetector(ctx context.Context) (_ *recipe.Model, err error) {
	if m.Teacher == "" && m.teacher == nil {
		m.teacher, err = m.fetch(ctx, "the teacher", stock.OWLViT)
	}
	return m.teacher, err
}

// glance lets the detector see a few of a source's images before they are packed, if these are large and nothing else says how small their objects are.
func (m *maker) glance(ctx context.Context, s *dataset.Source) error {
	const most = 8
	annotated := slices.ContainsFunc(s.Images, func(image dataset.Image) bool { return image.Target != "" })
	if !tasks.Traits(s.Task).Detected || m.Classes == nil || annotated || m.Packed != nil || m.Update != nil {
		return nil
	}
	var large [][]byte
	for _, image := range subset.Spread(s.Images, most) {
		data, _ := image.Read(ctx) // packing reports what cannot be read
		if _, width, height, err := augment.Describe(data); err == nil && min(width, height) > 3*enough/2 {
			large = append(large, data)
		}
	}
	if 2*len(large) < min(most, len(s.Images)) {
		return ctx.Err()
	}
	teacher, err := m.openDetector(ctx)
	if err != nil || teacher == nil || !teacher.Detects { // teachObjects says so
		return ctx.Err()
	}
	targets, err := extract.Glance(ctx, m.place(teacher), extract.Words{Classes: m.Classes, Prompts: []string{m.prompt()}, Descriptions: m.Descriptions}, large)
	m.measureTargets(s.Task, targets)
	return err
}

// unannotated lists the classes of --classes, or of an update's old words, that no annotation shows.
func (m *maker) unannotated(ctx context.Context, w *recipe.Requirements) ([]string, error) {
	if w.Prompt == "" {
		return nil, nil
	}
	train, err := m.packed(ctx, dataset.SplitTrain)
	if err != nil {
		return nil, err
	}
	targets, err := train.Targets(ctx)
	boxed := target.Boxed(targets)
	return slices.DeleteFunc(slices.Clone(m.result.Classes), func(class string) bool { return boxed[class] }), err
}

// teachObjects makes a detector the teacher, unless the annotations show that it is of no use. It returns the minutes that the run needs for it.
func (m *maker) teachObjects(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	named, err := m.unannotated(ctx, w)
	if err != nil {
		return 0, err
	}
	var teacher *recipe.Model
	if m.result.Unlabelled > 0 && m.Teacher != None {
		teacher, err = m.openDetector(ctx)
	}
	switch missing := teacher == nil || !teacher.Detects; {
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case len(named) > 0 && err != nil:
		return 0, fmt.Errorf("%w; %s", err, offlineAdvice("--teacher", stock.OWLViT))
	case len(named) > 0 && missing:
		return 0, usage.Errorf("no annotation shows %s; to learn from names alone, give unlabelled images and a detector as the teacher, such as the default %s",
			some(named), stock.OWLViT.Address())
	case err != nil:
		m.Notice(fmt.Sprintf("no detector is tried as the teacher: %v", err))
		return 0, nil
	case missing:
		return 0, nil
	}
	with := *w
	with.Teacher, with.Head, with.Detects, with.Prompt = teacher, true, true, cmp.Or(w.Prompt, stock.Prompt(""))
	with.Descriptions, with.Labelled = cmp.Or(w.Descriptions, classname.Descriptions(m.Descriptions).String()), min(w.Pictures.Targets, scene.HeadImages)
	frame, network := &with.Pictures.Frame, detector.Network{Size: teacher.Size, Grid: teacher.Size / teacher.Patch}
	aspect := cmp.Or(frame.Aspect, 1)
	frame.Tiles = network.Tiles(m.frame.Small, int(float64(w.Pictures.Side)*max(aspect, 1/aspect)))
	m.until = host.now().Add(time.Duration(m.teacherMinutes(w) * float64(time.Minute)))
	if with.Int8 = host.int8Pays(true); m.Teacher != "" {
		if err := m.quantize(ctx, &with); err != nil {
			return 0, err
		}
	}
	if useful, err := m.tryDetector(ctx, with, len(named) > 0); !useful || err != nil {
		return 0, err
	}
	*w = with
	if err := m.split(ctx, w); err != nil { // some unlabelled images can now measure the student
		return 0, err
	}
	return m.detect(ctx, w)
}

// tryDetector cross-validates a detector on the annotated images, if there are any, and reports whether it is to be the teacher.
func (m *maker) tryDetector(ctx context.Context, w recipe.Requirements, needed bool) (bool, error) {
	const tried, useful = 20, 0.75 // images, and AP50; docs/results.md has the figures on either side
	if w.Pictures.Targets == 0 {
		return true, nil
	}
	needed = needed || m.Teacher != ""
	trial, err := m.try(ctx, w, tried, trialShare*m.Minutes)
	if errors.Is(err, extract.ErrWords) && !needed { // such as a name that is too long to read
		m.Notice(fmt.Sprintf("no detector is tried as the teacher: %v", err))
		return false, nil
	} else if err != nil {
		return false, err
	}
	chosen := needed || trial.Accuracy >= useful
	m.result.Trials = append(m.result.Trials, Trial{cmp.Or(m.Teacher, stock.OWLViT.Name), trial.Accuracy, trial.Tried, chosen})
	found := fmt.Sprintf("cross-validated on %s, %s reaches %s", plural.Count(trial.Tried, "annotated image"), w.Teacher.Architecture, figure(trial))
	switch {
	case trial.Tried == 0:
	case !chosen:
		m.explain(found + ", too little to label the others")
	case trial.Accuracy < useful:
		m.warn("%s, so the student will learn many wrong boxes", found)
	default:
		m.explain(found + ", so it labels the others")
	}
	return chosen, nil
}

// detect has the detector label as many images as it has time for, and stops if it does not see a class.
func (m *maker) detect(ctx context.Context, w *recipe.Requirements) (minutes float64, err error) {
	if tiles := w.Pictures.Frame.Tiles; tiles > 1 {
		m.explain(fmt.Sprintf("the objects are small, so the teacher also sees each image in %d x %[1]d tiles (teacher.head.tiles)", tiles))
	}
	sheet := filepath.Join(m.work, SheetFile)
	taught, err := m.teachWith(ctx, *w, "finding objects", extract.TeachConfig{Minutes: m.minutesHere(), Sheet: sheet})
	if err != nil {
		return 0, err
	}
	look := new(taught.Look)
	for _, note := range look.Notes {
		m.warn("%s", note)
	}
	if m.result.Look = look; look.Drawn > 0 {
		m.result.Caught = filepath.Join(m.Folder, SheetFile)
	}
	machines, all := m.speedup(), w.Labelled+m.result.Unlabelled
	if !m.Inclusive && !m.delegates() {
		machines = float64(max(1, m.Workers))
	}
	room := look.Seen
	if each := pace(look); each == 0 {
		room = all
	} else if machines != 1 || m.delegates() {
		room = max(room, min(all, int(m.teacherMinutes(w)*machines/each)))
	}
	if err := m.refuseUnseen(taught.Unseen, sheet, room > look.Seen, room < all); err != nil {
		return 0, err
	}
	if room < all {
		w.Unlabelled = max(1, room-w.Labelled)
		m.warn("the teacher has time for %d of the %s, and the student learns only those; more --minutes or more machines give it the rest",
			w.Unlabelled, plural.Count(m.result.Unlabelled, "unlabelled image"))
	}
	if w.Pictures.Targets == 0 {
		m.measureTargets(w.Task, taught.Targets)
		w.Pictures.Frame.Small, w.Pictures.Frame.Large = m.frame.Small, m.frame.Large
	}
	w.Reserved = pace(look) * float64(w.Pictures.Spare) / m.speedup()
	return pace(look) * float64(room-look.Seen) / m.speedup(), nil
}

// refuseUnseen ends with the teacher's complaint, and keeps its sheet next to the job's folder. If the run will see more images, it only warns.
func (m *maker) refuseUnseen(unseen error, sheet string, sample, hurried bool) error {
	switch {
	case unseen == nil:
		return nil
	case sample:
		m.warn("%v; the run stops if the other images do not show more", unseen)
		return nil
	case hurried:
		unseen = fmt.Errorf("%w; with more --minutes it would see more images", unseen)
	}
	if file := filepath.Clean(m.Folder) + "-" + SheetFile; os.Rename(sheet, file) == nil { // there may be none
		unseen = fmt.Errorf("%w; %s shows what it caught", unseen, file)
	}
	return usage.Mark(unseen)
}
