package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/coordinator/studio/album"
	"pupil/coordinator/studio/assist"
	"pupil/internal/base/disk"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/annotation"
	"pupil/internal/data/heif"
	"pupil/internal/data/target"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/task/prelabel"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
)

// This file holds what training and measuring a student for boxes do differently.

// gatherBoxes is gatherImages. The job gets the teacher whose guesses the user has seen.
func (s *Studio) gatherBoxes(ctx context.Context, number int, c *plan.Config, w *request) error {
	if err := s.refresh(); err != nil {
		return err
	}
	p, a := s.project, s.annotations.Load()
	if a.fault != nil {
		return a.fault
	}
	s.chooseStudent(c, w)
	counts, classes := a.counts(), subset.Without(a.classes, nil)
	c.Task, c.Labels, c.Teacher = taskBoxes, "", s.config.Teacher
	if s.assistant.Status().Source == assist.FromWords {
		c.Classes, c.Teacher = classes, cmp.Or(s.config.Detector, stock.OWLViT.Address())
	} else {
		classes = slices.DeleteFunc(classes, func(class string) bool { return counts[class] == 0 })
		for _, class := range subset.Without(a.classes, classes) {
			s.notice(fmt.Sprintf("The class %q has no box to train on, and is left out.", class))
		}
		if c.Teacher == "" && len(a.where(open)) > 0 && (!w.Words || s.config.Detector != "") { // else the job would fetch and try the usual detector
			c.Teacher = stock.DINOv2.Address()
		}
	}
	if len(classes) == 0 {
		return errors.New("there is nothing to learn from; type what to find, or draw the boxes of a few images")
	}

	untrainable, err := s.untrainable(ctx)
	if err != nil {
		return err
	}
	now, called := snapshot{map[album.Sum]string{}, map[album.Sum]bool{}}, ownNames(classes)
	for _, m := range a.images {
		if now.Classes[m.sum] = m.mark(); m.test || untrainable.Has(m.sum) {
			continue
		}
		if now.Used[m.sum] = true; m.fault != "" {
			s.notice(fmt.Sprintf("%s counts as not annotated: %s.", m.Name, m.fault))
		}
		if err := linkBoxed(m, c.Pictures, classes); err != nil {
			return err
		}
	}
	return errors.Join(p.inherit(ctx, now, w.From), writeJSON(p.training(number, snapshotFile), now), writeJSON(p.training(number, namesFile), called),
		disk.Write(filepath.Join(c.Pictures, classesFile), 0o644, disk.Bytes([]byte(strings.Join(classes, "\n")+"\n"))))
}

// mark changes with an image's label.
func (m annotated) mark() string {
	if m.boxes == nil {
		return ""
	}
	return m.version
}

// linkBoxed puts an image into a training's folder: with its label, or among the unlabelled ones.
func linkBoxed(m annotated, folder string, classes []string) error {
	if m.boxes == nil {
		return linkOrCopy(m.path, filepath.Join(folder, album.Unsorted, m.Class, filepath.FromSlash(m.Name)))
	}
	to := filepath.Join(folder, boxedFolder, m.Class, filepath.FromSlash(m.Name))
	if err := linkOrCopy(m.path, to); err != nil {
		return err
	}
	return os.WriteFile(labelFile(to), []byte(annotation.FormatYOLO(m.boxes, classes)), 0o644)
}

// boxNews is Album.News.
func (s *Studio) boxNews(classes map[string]string) *album.News {
	a, news, known := s.annotations.Load(), &album.News{Classes: []string{}}, s.album.Known()
	for _, m := range a.where(func(m annotated) bool { return !m.test && m.sum != 0 }) {
		if was, old := known[m.sum]; !old {
			news.Images++
		} else if was != m.mark() {
			news.Labels++
		}
	}
	counts := a.counts()
	for _, class := range subset.Without(a.classes, slices.Collect(maps.Values(classes))) {
		if counts[class] > 0 {
			news.Classes = append(news.Classes, class)
		}
	}
	return news
}

// detect returns a student's predictions, and nil for images that cannot be read.
func detect(ctx context.Context, student string, threads int, images []annotated) ([]task.Prediction, error) {
	return extract.Predict(ctx, student, threads, len(images), func(i int) ([]byte, error) {
		data, _ := images[i].read() // without data it counts as broken
		data, _ = heif.Convert(ctx, data)
		return data, nil
	})
}

// boxScore is how a student finds the objects of some images.
type boxScore struct {
	task.Score
	Seen    int      `json:"seen"`    // as in score
	Changed int      `json:"changed"` // likewise
	Lacks   []string `json:"lacks"`   // classes of these images that it does not know; each counts with an AP of 0

	answers []Answer // in the order of the images
}

// scoreBoxes compares predictions with the images' boxes.
func scoreBoxes(images []annotated, predictions []task.Prediction, n names) (*boxScore, error) {
	own := map[string]string{}
	for _, class := range slices.Backward(slices.Sorted(maps.Keys(n))) {
		own[n[class]] = class
	}
	out, scorer, classes := &boxScore{Lacks: []string{}}, prelabel.Task.NewScorer(), map[string]bool{}
	for i, m := range images {
		if predictions[i] == nil {
			continue
		}
		truth := target.Objects{Boxes: slices.Clone(m.boxes)}
		for k, b := range truth.Boxes {
			if truth.Boxes[k].Class = cmp.Or(own[b.Class], b.Class); own[b.Class] == "" && !classes[b.Class] {
				out.Lacks = append(out.Lacks, b.Class)
			}
			classes[b.Class] = true
		}
		grade, err := prelabel.Task.Grade(predictions[i], task.Outputs{}, task.Truth{Target: truth.Encode()})
		if err := cmp.Or(err, scorer.Add(predictions[i], task.Truth{Target: truth.Encode()})); err != nil {
			return nil, err
		}
		out.answers = append(out.answers, Answer{
			Path: m.Path, Boxes: prelabel.BoxesOf(predictions[i]), Truth: prelabel.Given(m.boxes), Right: grade.Right, Grade: grade.Answer,
		})
	}
	n.rename(out.answers)
	out.Score = scorer.Score()
	out.Value *= 1 - float64(len(out.Lacks))/float64(max(1, len(classes)))
	return out, nil
}

// scoreGuesses measures the teacher as a student is measured. It returns nil until the test images have their guesses.
func (s *Studio) scoreGuesses(a *annotations) *boxScore {
	guesses, _ := s.assistant.Guesses()
	images := a.probes()
	if len(images) < album.LeastTest {
		return nil
	}
	var predictions []task.Prediction
	for _, m := range images {
		guess, there := guesses[m.sum]
		if !there {
			return nil
		}
		predictions = append(predictions, guess.Prediction(a.classes))
	}
	score, _ := scoreBoxes(images, predictions, ownNames(a.classes)) // the labels were checked when they were read
	return score
}

// testBoxes is Studio.score. Predictions are kept in memory, since the page asks again whenever a test label changes.
func (s *Studio) testBoxes(ctx context.Context, number int) (*boxScore, error) {
	if _, err := s.testImages(ctx); err != nil { // which has them all identified
		return nil, err
	}
	if err := s.refresh(); err != nil {
		return nil, err
	}
	p, images := s.project, s.annotations.Load().where(measures)
	made, err := os.Stat(p.training(number, answersFile)) // a number can be used again
	if err != nil || len(images) < album.LeastTest {
		return nil, missing(err)
	}
	then, err := p.snapshot(ctx, number)
	if err != nil {
		return nil, err
	}
	all := len(images)
	if images = slices.DeleteFunc(images, func(m annotated) bool { return then.Used[m.sum] }); len(images) < album.LeastTest {
		return &boxScore{Seen: all - len(images)}, nil
	}
	s.scoring.Lock()
	defer s.scoring.Unlock()
	key := func(m annotated) string { return fmt.Sprint(number, made.ModTime(), m.sum) }
	unseen := slices.DeleteFunc(slices.Clone(images), func(m annotated) bool { return s.detected[key(m)] != nil })
	if len(unseen) > 0 {
		fresh, err := detect(ctx, p.training(number, runFolder, wire.StudentFolder), system.Cores(), unseen)
		if err != nil {
			return nil, err
		}
		for i, prediction := range fresh {
			s.detected[key(unseen[i])] = prediction
		}
	}

	names, err := p.names(number)
	if err != nil {
		return nil, err
	}
	predictions, marks := []task.Prediction{}, map[album.Sum]string{}
	for _, m := range images {
		var places []target.Rect
		for _, b := range m.boxes {
			places = append(places, b.Box)
		}
		predictions, marks[m.sum] = append(predictions, s.detected[key(m)]), versionOf(fmt.Sprint(places))
	}
	out, err := scoreBoxes(images, predictions, names)
	if err != nil || out.Images == 0 {
		return nil, err
	}
	out.Seen = all - len(images)
	out.Changed, err = p.relabelled(number, marks, func(then, now string) bool { return then != now })
	return out, err
}

// boxMistakes returns the answers that are not wholly right, the worst first.
func boxMistakes(score *boxScore) []Answer {
	if score == nil {
		return nil
	}
	answers := slices.DeleteFunc(slices.Clone(score.answers), func(a Answer) bool { return a.Right == 1 })
	slices.SortStableFunc(answers, func(a, b Answer) int { return cmp.Compare(a.Right, b.Right) })
	return answers
}

// tryBoxes returns what a student finds in an image.
func tryBoxes(ctx context.Context, student string, data []byte) ([]Answer, error) {
	found, err := extract.Predict(ctx, student, 1, 1, func(int) ([]byte, error) { return data, nil })
	if err != nil || found[0] == nil {
		return nil, err
	}
	return []Answer{{Boxes: prelabel.BoxesOf(found[0])}}, nil
}
