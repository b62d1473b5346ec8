package studio

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"pupil/coordinator/run/local"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/sleep"
	"pupil/internal/base/subset"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
)

// What the curve of a training is measured on, from the best to the worst.
const (
	onTest     = "test"
	onHeldOut  = "held-out"
	onGuesses  = "guesses"  // the teacher's, for images that the student learns from
	onTraining = "training" // labels that the student learns from
)

const (
	curveFile     = "curve.json" // in a training's folder, so that a restart keeps the curve
	watchedFolder = "watched"    // likewise, while it runs
	mostShown     = 12           // images with their answers
	mostScored    = 60           // images behind a point of the curve
)

// watched is the images that a training's checkpoints are tried on.
type watched struct {
	measure string
	images  []annotated
	labels  []string // their classes, or the teacher's guesses
}

// preview shows with each new checkpoint of a run how good its student is, and what it says to some images.
func (s *Studio) preview(ctx context.Context, number int, run storage.Bucket) {
	const often = 2 * time.Second
	p, w := s.project, s.watch(ctx, number)
	defer os.RemoveAll(p.training(number, watchedFolder))
	var curve []Point
	_ = readJSON(p.training(number, curveFile), &curve) // without it the curve starts here
	s.change(func(t *Training) {
		t.Measure, t.Accuracies = w.measure, append([]Point{}, curve...)
		for _, m := range subset.Spread(w.images, mostShown) {
			t.Samples = append(slices.Clip(t.Samples), Answer{Path: m.Path})
		}
	})
	for last := -1; len(w.images) > 0 && sleep.For(ctx, often) == nil; {
		infos, err := checkpoint.List(ctx, run)
		at := slices.IndexFunc(infos, func(i checkpoint.Info) bool { return i.Manifest != nil })
		if err != nil || at < 0 || infos[at].Step == last {
			continue
		}
		last = infos[at].Step
		answers, accuracy, err := s.soFar(ctx, number, run, last, w)
		if err != nil { // the checkpoint may have gone meanwhile
			s.config.Logger.Debug("interim predictions", "step", last, "err", err)
			continue
		}
		if own, judged := infos[at].Manifest.Metrics[job.MetricHeldOut]; judged && w.measure == onHeldOut {
			accuracy = own
		}
		s.addAccuracy(last, accuracy)
		s.change(func(t *Training) { t.Samples, curve = subset.Spread(answers, mostShown), t.Accuracies })
		if err := writeJSON(p.training(number, curveFile), curve); err != nil {
			s.config.Logger.Debug("store the curve", "err", err)
		}
	}
}

// soFar returns the answers of a checkpoint's student, and their score.
func (s *Studio) soFar(ctx context.Context, number int, run storage.Bucket, step int, w watched) ([]Answer, float64, error) {
	folder := s.project.training(number, "so-far")
	defer os.RemoveAll(folder)
	to, err := openFolder(ctx, folder)
	if err != nil {
		return nil, 0, err
	}
	names, err := s.project.names(number)
	if _, failed := local.ExportStudent(ctx, run, step, to); cmp.Or(err, failed) != nil {
		return nil, 0, cmp.Or(err, failed)
	}
	if s.project.located.Load() {
		predictions, err := detect(ctx, folder, 1, w.images)
		if err != nil {
			return nil, 0, err
		}
		score, err := scoreBoxes(w.images, predictions, names)
		if err != nil {
			return nil, 0, err
		}
		return score.answers, score.Value, nil
	}

	linked := s.project.training(number, watchedFolder)
	said, err := classify(ctx, folder, question{folder: linked, top: 1, threads: 1})
	answers, right := make([]Answer, len(w.images)), 0.0
	for i, m := range w.images {
		answers[i].Path = m.Path
	}
	for _, a := range names.rename(said) {
		stem, _, _ := strings.Cut(filepath.Base(a.Name), ".")
		i, _ := strconv.Atoi(stem) // watchClasses has named it
		if answers[i].Guesses = a.Guesses; a.Guesses[0].Class == names.now(w.labels[i]) {
			answers[i].Right, right = 1, right+1
		}
	}
	return answers, right / float64(max(1, len(said))), err
}

// watch chooses the best images that there are.
func (s *Studio) watch(ctx context.Context, number int) (w watched) {
	then, _ := s.project.snapshot(ctx, number) // the result reports a damaged one
	if !s.project.located.Load() {
		return s.watchClasses(ctx, number, then.Used)
	}
	a := s.annotations.Load()
	guesses, _ := s.assistant.Guesses()
	guessed := a.where(func(m annotated) bool { return open(m) && len(guesses[m.sum].Boxes) > 0 })
	for i, m := range guessed {
		for _, b := range guesses[m.sum].Boxes {
			guessed[i].boxes = append(guessed[i].boxes, target.Box{Class: b.Class, Box: b.Box})
		}
	}
	switch w = (watched{measure: onTest, images: a.where(func(m annotated) bool { return measures(m) && !then.Used[m.sum] })}); {
	case len(w.images) >= album.LeastTest:
	case len(guessed) > 0:
		w.measure, w.images = onGuesses, guessed
	default:
		w.measure, w.images = onTraining, a.where(learned)
	}
	w.images = subset.Spread(w.images, mostScored/2) // each takes several times as long as for a class
	return w
}

// watchClasses also links the images, so that they stay put while the user labels.
func (s *Studio) watchClasses(ctx context.Context, number int, used map[album.Sum]bool) (w watched) {
	var tiles []album.Tile // whose Guess is their label
	for _, m := range s.album.TestImages() {
		if m.Label != "" && !used[m.Sum] {
			tiles = append(tiles, album.Tile{Path: m.Files[0].Path, Guess: m.Label})
		}
	}
	if w.measure = onTest; len(tiles) < album.LeastTest {
		w.measure, tiles = onHeldOut, s.project.heldOut(ctx, number)
	}
	if len(tiles) == 0 {
		sections, _ := s.album.Board(ctx, album.Query{Show: album.ShowGuesses}) // that board cannot fail
		for _, section := range sections {
			tiles = append(tiles, slices.DeleteFunc(section.Pictures, func(t album.Tile) bool { return t.Guess == "" })...)
		}
		w.measure = onGuesses
	}
	if len(tiles) == 0 {
		for _, f := range s.album.Pool().Without(func(f album.File) bool { return album.IsUnsorted(f.Class) }).Files {
			tiles = append(tiles, album.Tile{Path: f.Path, Guess: f.Class})
		}
		w.measure = onTraining
	}

	linked := s.project.training(number, watchedFolder)
	_ = os.RemoveAll(linked) // left by a program that was killed; what stays makes a link fail
	for _, t := range subset.Spread(tiles, mostScored) {
		file, err := s.project.file(t.Path)
		if err == nil && isThere(file) && linkOrCopy(file, filepath.Join(linked, strconv.Itoa(len(w.images))+filepath.Ext(file))) == nil {
			w.images, w.labels = append(w.images, annotated{Path: t.Path}), append(w.labels, t.Guess)
		}
	}
	return w
}

// heldOut returns some of the images that a job has held out, of all classes.
func (p *Project) heldOut(ctx context.Context, number int) (tiles []album.Tile) {
	test, err := openPacked(ctx, p.training(number, jobFolder, splitname.Test))
	if err != nil {
		return nil
	}
	numbers, _ := test.Spread(ctx, mostScored) // the run reports a damaged dataset
	for _, n := range numbers {
		if sample, _, err := test.Sample(ctx, n); err == nil {
			class, name, _ := strings.Cut(sample.Name, "/")
			tiles = append(tiles, album.Tile{Class: class, Name: name, Guess: class})
		}
	}
	return tiles
}

func openFolder(ctx context.Context, folder string) (storage.Bucket, error) {
	url, err := location.FromPath(folder)
	if err != nil {
		return nil, err
	}
	return buckets.Open(ctx, url)
}
