package studio

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/subset"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
)

// score is how a student does on the test set.
type score struct {
	album.Score
	Seen    int      `json:"seen"`    // test images that are left out, since they were drawn only after it had trained on them
	Changed int      `json:"changed"` // test labels that were changed after it had been measured on them
	Lacks   []string `json:"lacks"`   // classes of the test set that it does not know; their images count as wrong

	images  []album.TestImage
	answers []Answer
}

// score returns nil while the test set has too few labels. If too few of these are new to the student, only Seen is set.
func (s *Studio) score(ctx context.Context, r *Result) (*score, error) {
	images, err := s.testImages(ctx)
	if images = slices.DeleteFunc(images, func(m album.TestImage) bool { return m.Label == "" }); err != nil || len(images) < album.LeastTest {
		return nil, err
	}
	then, err := s.project.snapshot(ctx, r.Number)
	if err != nil {
		return nil, err
	}
	all := len(images)
	images = slices.DeleteFunc(images, func(m album.TestImage) bool { return then.Used[m.Sum] })
	out, labels := &score{Seen: all - len(images), Lacks: []string{}}, map[album.Sum]string{}
	if len(images) < album.LeastTest {
		return out, nil
	}
	guesses, err := s.predictions(ctx, r.Number, images)
	if err != nil {
		return nil, err
	}
	names, err := s.project.names(r.Number)
	if err != nil {
		return nil, err
	}
	out.Score = *album.ScoreOf(images, func(sum album.Sum) string { return names.now(guesses[sum].Class) })
	for _, m := range images {
		labels[m.Sum] = m.Label
		if !slices.Contains(r.Names, m.Label) && !slices.Contains(out.Lacks, m.Label) {
			out.Lacks = append(out.Lacks, m.Label)
		}
	}
	out.images, out.answers = images, answersOf(images, guesses, names)
	s.scoring.Lock()
	defer s.scoring.Unlock()
	classes := s.album.Listing().Classes
	out.Changed, err = s.project.relabelled(r.Number, labels, func(then, now string) bool {
		return then != now && slices.Contains(classes, then) // else its class was renamed
	})
	return out, err
}

// answersOf pairs test images with a student's guesses.
func answersOf(images []album.TestImage, guesses map[album.Sum]model.Guess, n names) (answers []Answer) {
	for _, m := range images {
		a := Answer{Path: m.Files[0].Path}
		if g, answered := guesses[m.Sum]; answered {
			a.Guesses = []model.Guess{{Class: n.now(g.Class), Probability: g.Probability}}
		}
		answers = append(answers, a)
	}
	return answers
}

// relabelled counts the test labels that differ from those that a student was first measured on, which it stores. The caller holds Studio.scoring.
func (p *Project) relabelled(number int, labels map[album.Sum]string, differ func(then, now string) bool) (changed int, err error) {
	first, err := readMap[album.Sum, string](p.training(number, testedFile))
	if err != nil {
		return 0, err
	}
	before := maps.Clone(first)
	for sum, now := range labels {
		if then, known := first[sum]; known && differ(then, now) {
			changed++
		} else {
			first[sum] = now
		}
	}
	if maps.Equal(first, before) {
		return changed, nil
	}
	return changed, writeJSON(p.training(number, testedFile), first)
}

// predictions returns a student's likeliest class for each test image. It stores them, so that each image is classified once.
func (s *Studio) predictions(ctx context.Context, number int, images []album.TestImage) (map[album.Sum]model.Guess, error) {
	s.scoring.Lock()
	defer s.scoring.Unlock()
	p := s.project
	guesses, err := readMap[album.Sum, model.Guess](p.training(number, predictionsFile))
	images = slices.DeleteFunc(slices.Clone(images), func(m album.TestImage) bool { return guesses[m.Sum].Class != "" })
	if err != nil || len(images) == 0 {
		return guesses, err
	}
	more, err := p.guess(ctx, number, images, question{top: 1})
	if err != nil {
		return nil, err
	}
	maps.Copy(guesses, more)
	return guesses, writeJSON(p.training(number, predictionsFile), guesses)
}

// guess asks a student about some test images.
func (p *Project) guess(ctx context.Context, number int, images []album.TestImage, q question) (guesses map[album.Sum]model.Guess, err error) {
	links := map[string]album.Path{}
	for _, m := range images {
		links[linkName(m.Sum, m.Files[0].Path)] = m.Files[0].Path
	}
	if q.folder, err = p.linked(links); err != nil {
		return nil, err
	}
	defer os.RemoveAll(q.folder)
	answers, err := classify(ctx, p.training(number, runFolder, wire.StudentFolder), q)
	guesses = map[album.Sum]model.Guess{}
	for _, a := range answers {
		var sum album.Sum
		stem, _, _ := strings.Cut(filepath.Base(a.Name), ".")
		if err := sum.UnmarshalText([]byte(stem)); err != nil {
			return nil, err
		}
		guesses[sum] = a.Guesses[0]
	}
	return guesses, err
}

func linkName(sum album.Sum, image album.Path) string { return sum.String() + filepath.Ext(image.Name) }

// linked returns a temporary folder with links to some images, under the given paths. Links stay put while the user labels.
func (p *Project) linked(links map[string]album.Path) (string, error) {
	folder, err := os.MkdirTemp(p.path(uploadsFolder), "test-*"+looseEnding)
	if err != nil {
		return "", err
	}
	for name, image := range links {
		if err := linkOrCopy(p.imagePath(image), filepath.Join(folder, filepath.FromSlash(name))); err != nil {
			return "", errors.Join(err, os.RemoveAll(folder))
		}
	}
	return folder, nil
}

// tested is a result whose accuracy by class and mistakes are those of the test set, if there is one.
type tested struct {
	*Result
	Test     *score            `json:"test"`
	Found    *boxScore         `json:"found"`    // in place of Test
	Operated *operated         `json:"operated"` // null: it has no recall
	Learned  bool              `json:"learned"`  // it has trained on so many test images that the others cannot measure it
	Renamed  map[string]string `json:"renamed"`  // its own names of the classes, with those that they have now
}

func (s *Studio) tested(ctx context.Context, number int) (t tested, err error) {
	if t.Result, err = s.project.Result(number); err != nil {
		return t, err
	}
	if t.Renamed, err = s.project.names(number); err != nil {
		return t, err
	}
	if s.project.located.Load() {
		if t.Found, err = s.testBoxes(ctx, number); t.Found != nil && t.Found.Images == 0 {
			t.Found, t.Learned = nil, true
		}
		t.Mistakes = len(boxMistakes(t.Found))
	} else if t.Test, err = s.score(ctx, t.Result); t.Test != nil && t.Test.Of == 0 {
		t.Test, t.Learned = nil, true
	} else if t.Test != nil {
		t.Classes, t.Mistakes = recalls(t.Test.answers), len(wrong(t.Test.answers))
	}
	if err != nil || s.project.located.Load() {
		return t, err
	}
	if t.Operated, err = s.operate(ctx, t); t.Operated != nil {
		t.Mistakes = len(wrong(t.Operated.answers))
	}
	return t, err
}

// beats reports whether a student is better than another on the same images. On the test set, a class that a student lacks counts against it, so a test set
// without that class cannot speak for it. A student that cannot give the user's recall loses.
func (t tested) beats(other tested) bool {
	fair := func(lacks []string) bool { return len(subset.Without(other.Names, slices.Concat(t.Names, lacks))) == 0 }
	switch {
	case t.Operated.unmet() != other.Operated.unmet():
		return other.Operated.unmet()
	case t.Learned != other.Learned:
		return false
	case t.Found != nil && other.Found != nil:
		return fair(t.Found.Lacks) && t.Found.Seen == other.Found.Seen && t.Found.Value > other.Found.Value
	case t.Test != nil && other.Test != nil:
		return fair(t.Test.Lacks) && t.Test.Seen == other.Test.Seen && t.Test.Right > other.Test.Right
	case !slices.Equal(t.Names, other.Names): // each has its own held-out images, so only a clear lead in the shared classes counts
		low, _ := t.recallOf(other.Names)
		_, high := other.recallOf(t.Names)
		return low > high
	case t.Train != other.Train || t.Unlabelled != other.Unlabelled: // held-out images differ once the training images do
		return false
	case t.Score != nil && other.Score != nil:
		return t.Score.Value > other.Score.Value
	}
	return t.measured() && other.measured() && *t.Accuracy.Accuracy > *other.Accuracy.Accuracy
}

// recallOf returns the 95% interval of a student's accuracy on the images of some classes.
func (r *Result) recallOf(classes []string) (low, high float64) {
	right, of := 0, 0
	for _, c := range r.Classes {
		if slices.Contains(classes, c.Class) {
			right, of = right+c.Right, of+c.Of
		}
	}
	if of == 0 {
		return 0, 1
	}
	return confidence.Interval(float64(right)/float64(of), of)
}

// better chooses the student to use after a training: the new one, unless the one before beats it.
func (s *Studio) better(ctx context.Context, number, before int) int {
	now, err := s.tested(ctx, number)
	if err != nil || before == 0 {
		return number
	}
	old, err := s.tested(ctx, before)
	var heirs lineage.Heirs
	if err == nil && !s.project.located.Load() {
		heirs, err = s.reclassified(ctx, before, old.Renamed)
	}
	if len(heirs) > 0 {
		err = errors.Join(s.project.regroup(&old, heirs), s.project.regroup(&now, heirs))
	}
	if err == nil && old.beats(now) {
		return before
	}
	return number
}
