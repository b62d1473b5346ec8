package assist

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/task/detector"
	"pupil/internal/task/prelabel"
)

// Limits on the number of annotated images.
const (
	mostFitted = 24 // that a guesser is fitted to, which takes about a third of a second
	mostTried  = 5  // that the detector sees only to test whether the classes' names find their objects
)

// fit is a model that guesses boxes, fitted to one state of the folder's annotations, with its guesses so far.
type fit struct {
	edits   int
	classes []string
	source  string
	refusal string
	warning string
	network *network
	guesser prelabel.Guesser // nil: neither the classes' names nor the annotations give a model
	ballot  *ballot          // reclassifies the guesser's boxes; nil: their classes are final
	found   map[album.Sum][]prelabel.Found
}

// refit fits a guesser to the folder. It prompts the detector with the classes' names, unless the annotations show that the names fail; then it fits the
// teacher's features to the annotated boxes. A network's error is stored in that network's field failure.
func (a *Assistant) refit(ctx context.Context, folder Folder, edits int) *fit {
	f := &fit{edits: edits, classes: folder.Classes, found: map[album.Sum][]prelabel.Found{}}
	if len(folder.Classes) == 0 || !slices.ContainsFunc(folder.Images, func(m Image) bool { return m.Boxes == nil }) {
		return f
	}
	annotated := choose(folder)
	if folder.Words && a.detector.usable() {
		switch err := a.fitWords(ctx, f, folder, annotated); {
		case errors.Is(err, model.ErrWords): // other names may do
			f.refusal = plain.Short(err.Error())
		case err != nil:
			a.detector.failure = err
		}
	}
	if err := a.detector.failure; err != nil {
		f.refusal = plain.Short(err.Error())
	}
	if f.guesser == nil && a.teacher.usable() && slices.ContainsFunc(annotated, func(m Image) bool { return len(m.Boxes) > 0 }) {
		examples, err := a.examples(ctx, a.teacher, annotated)
		if a.teacher.failure = err; err == nil && len(examples) > 0 {
			f.source, f.network, f.guesser = FromBoxes, a.teacher, prelabel.FitCentres(examples, folder.Classes, a.teacher.grid)
		}
	}
	return f
}

// fitWords sets f.guesser to the detector, prompted with the classes' names and fitted to the annotations. It leaves f.guesser nil if the names miss the
// annotated objects, provided that the teacher can take over and no unannotated class depends on the names.
func (a *Assistant) fitWords(ctx context.Context, f *fit, folder Folder, annotated []Image) error {
	n := a.detector
	if err := n.open(ctx, a.report); err != nil {
		return err
	}
	head, err := n.read(ctx, f.classes)
	if err != nil {
		return err
	}
	tried := slices.DeleteFunc(slices.Clone(annotated), func(m Image) bool { return !n.has(m) })
	if len(tried) < mostTried {
		tried = annotated[:min(len(annotated), mostTried)]
	}
	examples, err := a.examples(ctx, n, tried)
	if err != nil {
		return err
	}
	if unfitted := (prelabel.Words{Head: head}); a.teacher.usable() && unfitted.Fail(examples) {
		if needed, err := a.needsWords(ctx, unfitted, folder); !needed {
			return err
		}
	}
	if len(tried) < len(annotated) {
		if examples, err = a.examples(ctx, n, annotated); err != nil {
			return err
		}
	}
	words, err := prelabel.FitWords(ctx, head, examples)
	if err == nil {
		f.source, f.network, f.guesser = FromWords, n, words
		a.addNamer(ctx, f, folder, words.Head)
	}
	return err
}

// addNamer makes the image-text model reclassify the detector's boxes, by setting f.ballot, if there are several classes and some have no annotations.
// If that model fails, the boxes keep the detector's classes, and f.warning says so.
func (a *Assistant) addNamer(ctx context.Context, f *fit, folder Folder, head *detector.Head) {
	n := a.namer
	if !n.needed(folder) {
		return
	}
	err := n.failure
	if err == nil {
		err = n.describe(ctx, f.classes, a.report)
	}
	if err == nil {
		f.ballot = newBallot(n, head)
		return
	}
	f.warning = plain.Short(fmt.Sprintf("similar classes may be confused without %s: %v", n.name(), err))
	if !errors.Is(err, model.ErrWords) { // else other names may do
		n.failure = err
	}
}

// needsWords reports whether the detector finds objects of a class that has no annotations, in a sample of the images that it has already processed.
func (a *Assistant) needsWords(ctx context.Context, words prelabel.Words, folder Folder) (bool, error) {
	const most = 64
	var annotated []target.Box
	var seen []Image
	for _, m := range folder.Images {
		if annotated = append(annotated, m.Boxes...); m.Boxes == nil && a.detector.has(m) {
			seen = append(seen, m)
		}
	}
	var found [][]prelabel.Found
	for _, m := range subset.Spread(seen, most) {
		values, err := a.detector.values(ctx, m)
		if err != nil {
			return false, err
		}
		if values != nil {
			found = append(found, words.Find(values))
		}
	}
	return words.SeesUnannotated(found, annotated), nil
}

// choose returns the annotated images to learn from: the newest of each class in turn, and of those without any box.
func choose(f Folder) (chosen []Image) {
	left := slices.DeleteFunc(slices.Clone(f.Images), func(m Image) bool { return m.Boxes == nil })
	for turn := 0; len(left) > 0 && len(chosen) < mostFitted; turn++ {
		i := 0 // the newest of all
		if class := turn % (len(f.Classes) + 1); class > 0 {
			i = slices.IndexFunc(left, func(m Image) bool {
				return slices.ContainsFunc(m.Boxes, func(b target.Box) bool { return b.Class == f.Classes[class-1] })
			})
		}
		if i >= 0 {
			chosen = append(chosen, left[i])
			left = slices.Delete(left, i, i+1)
		}
	}
	return chosen
}

// examples pairs the annotations of some images with a network's outputs for them. It leaves out the images that cannot be read.
func (a *Assistant) examples(ctx context.Context, n *network, images []Image) (examples []prelabel.Example, err error) {
	if err := n.open(ctx, a.report); err != nil {
		return nil, err
	}
	unseen, done := slices.DeleteFunc(slices.Clone(images), n.has), 0
	for some := range slices.Chunk(unseen, system.Threads()) {
		a.report(album.Progress{Name: n.name(), Stage: album.Looking, Done: done, Total: len(unseen)})
		if err := n.look(ctx, some); err != nil {
			return nil, err
		}
		done += len(some)
	}
	for _, m := range images {
		values, err := n.values(ctx, m)
		if err != nil {
			return nil, err
		}
		if values != nil {
			examples = append(examples, prelabel.Example{Values: values, Boxes: m.Boxes})
		}
	}
	return examples, nil
}

// guessSome guesses the boxes of a few more images, and reports whether any still lacked guesses. The image that is open in the studio comes first, and then
// those whose outputs are cached, for up to a tenth of a second. Only when none of these is left does the network run on new images.
func (f *fit) guessSome(ctx context.Context, images []Image, open album.Sum) (worked bool, err error) {
	const moment = 100 * time.Millisecond
	due := slices.DeleteFunc(slices.Clone(images), func(m Image) bool { _, done := f.found[m.Sum]; return done })
	if len(due) == 0 {
		return false, nil
	}
	ready := slices.DeleteFunc(slices.Clone(due), func(m Image) bool { return !f.network.has(m) })
	if len(ready) == 0 || due[0].Sum == open && !f.network.has(due[0]) {
		ready = due[:min(len(due), system.Threads())]
		if err := f.network.look(ctx, slices.DeleteFunc(slices.Clone(ready), f.network.has)); err != nil {
			return true, err
		}
	}
	for began := time.Now(); len(ready) > 0 && time.Since(began) < moment; ready = ready[1:] {
		values, err := f.network.values(ctx, ready[0])
		if err != nil {
			return true, err
		}
		if f.found[ready[0].Sum] = nil; values != nil && f.ballot == nil {
			f.found[ready[0].Sum] = f.guesser.Find(values)
		} else if values != nil {
			if f.ballot.namer.failure = f.ballot.add(ctx, ready[0], values); f.ballot.namer.failure != nil {
				return true, detector.ErrNamer
			}
		}
	}
	if f.ballot != nil {
		return true, f.ballot.count(ctx, f.found)
	}
	return true, nil
}
