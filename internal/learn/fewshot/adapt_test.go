package fewshot

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// world makes problems of four classes, whose images are noisy points around a centre for each class.
type world struct {
	Problem
	truth []int
	noise *random.Stream
}

// newWorld has 40 labelled images of each class from home.
func newWorld() *world {
	w := &world{Width: 48, Classes: 4, Information: 1, noise: random.New(random.PurposeTest, 2)}
	w.add(0, 6, nil, 40, 40, 40, 40)
	copy(w.Labels, w.truth)
	return w
}

// add adds so many unlabelled images of each class at a site, which moves some of their features. Their classes lie apart by a distance.
func (w *world) add(site int, apart float64, moved map[int]float64, counts ...int) *world {
	for class, count := range counts {
		for range count {
			for j := range w.Width {
				v := 5 + w.noise.Normal() + moved[j]
				if j == class {
					v += apart
				}
				w.Features = append(w.Features, float32(v))
			}
			w.truth, w.Labels, w.Sites = append(w.truth, class), append(w.Labels, -1), append(w.Sites, site)
		}
	}
	return w
}

// accuracy is that of a head's logits at a site.
func (w *world) accuracy(h *Head, site int) (share float64) {
	images := subset.Where(len(w.truth), func(i int) bool { return w.Sites[i] == site })
	h.Logits(w.rows().Pick(images), 1, func(i int, logits []float32) {
		if vector.Argmax(logits) == w.truth[images[i]] {
			share += 1 / float64(len(images))
		}
	})
	return share
}

func (w *world) adapt(t *testing.T, term Term) *Adapted {
	t.Helper()
	p := w.Problem
	p.Term = term
	a, err := Adapt(t.Context(), p, 1)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// towards moves a site's images towards the centre of a class, and along a feature that tells the site apart.
func towards(class int) map[int]float64 { return map[int]float64{class: 7, 10 + class: 8} }

func TestAHeadAdaptsToASite(t *testing.T) {
	w := newWorld().add(1, 6, towards(0), 60, 60, 60, 60)
	unadapted := fitted(t, w.only(subset.All(160)))
	before, after := w.accuracy(unadapted, 1), w.adapt(t, LearntPrior)
	if got := w.accuracy(&after.Head, 1); before > 0.6 || got < 0.98 || after.Coherence < 0.9 {
		t.Errorf("%.2f right before and %.2f after, with a coherence of %.2f", before, got, after.Coherence)
	}
}

func TestThePriorLearnsTheSitesFrequencies(t *testing.T) {
	counts := []int{20, 200, 120, 60}
	w := newWorld().add(1, 5, towards(0), counts...)
	a := w.adapt(t, LearntPrior)
	for class, count := range counts {
		if math.Abs(a.Frequencies[class]-float64(count)/400) > 0.02 {
			t.Errorf("the frequencies are %.3f, for the counts %v", a.Frequencies, counts)
		}
	}
	if with, without := w.accuracy(&a.Head, 1), w.accuracy(&w.adapt(t, NoTerm).Head, 1); with < 0.97 || with < without+0.02 {
		t.Errorf("%.3f right with the term, and %.3f without", with, without)
	}
}

// Centring would spread such a site over all classes.
func TestASiteMayHaveOneClass(t *testing.T) {
	w := newWorld().add(1, 6, map[int]float64{20: 8}, 0, 0, 200)
	if got := w.accuracy(&w.adapt(t, LearntPrior).Head, 1); got < 0.98 {
		t.Errorf("%.2f right", got)
	}
}

func TestCoherence(t *testing.T) {
	if got := newWorld().add(1, 0.5, nil, 60, 60, 60, 60).adapt(t, NoTerm).Coherence; got == 0 || got > 0.6 {
		t.Errorf("features without clusters have %.2f", got)
	}
	tiny := newWorld().add(1, 6, nil, 1)
	if a := tiny.adapt(t, LearntPrior); a.Coherence != 0 || tiny.accuracy(&a.Head, 1) != 1 {
		t.Errorf("a single image has %.2f, and the answer %.2f", a.Coherence, a.Answers)
	}
	home := newWorld().add(0, 6, nil, 60, 60, 60, 60)
	if home.Open = true; fitted(t, home.Problem).Coherence < 0.9 {
		t.Error("clear clusters from home are not coherent")
	}
}

func TestNamesPlaceTheClustersOfASite(t *testing.T) {
	w := newWorld().add(1, 6, nil, 60, 60, 60, 60)
	w.Names = &Names{Other: -1, Scores: make([]float32, len(w.truth)*w.Classes)}
	for i, class := range w.truth {
		if row := w.Features[i*w.Width:]; w.Sites[i] == 1 && class == 3 { // which looks half like another class there
			row[3], row[2], row[30] = row[3]-6, row[2]+3, row[30]+7
		}
		w.Names.Scores[i*w.Classes+class] = 4
	}
	named := w.accuracy(&w.adapt(t, LearntPrior).Head, 1)
	w.Names = nil
	if unnamed := w.accuracy(&w.adapt(t, NoTerm).Head, 1); named < 0.97 || unnamed > 0.93 {
		t.Errorf("%.2f right with the names, and %.2f without", named, unnamed)
	}
}

func TestForeignImagesAtASite(t *testing.T) {
	w := newWorld().add(1, 6, towards(0), 60, 60, 60, 60).add(1, 0, map[int]float64{40: -40, 41: 30}, 10)
	a := w.adapt(t, LearntPrior)
	if got := subset.Where(len(a.Strays), func(i int) bool { return a.Strays[i] }); !slices.Equal(got, subset.All(250)[240:]) {
		t.Errorf("the strays are %v", got)
	}
	if last := a.Answers[len(a.Answers)-4:]; slices.Min(last) != slices.Max(last) || w.accuracy(&a.Head, 1) < 0.94 {
		t.Errorf("a stray gets %v, and %.2f are right", last, w.accuracy(&a.Head, 1))
	}
}

func TestOneHeadServesAllSites(t *testing.T) {
	w := newWorld().add(0, 6, nil, 20, 20, 20, 20)
	alone := fitted(t, w.Problem)
	w.add(1, 6, towards(0), 60, 60, 60, 60).add(2, 6, towards(3), 100, 50, 30, 20)
	h := fitted(t, w.Problem)
	for site := range 3 {
		if got := w.accuracy(h, site); got < 0.97 {
			t.Errorf("%.2f right at site %d", got, site)
		}
	}
	if !slices.Equal(alone.Answers, h.Answers[:len(alone.Answers)]) {
		t.Error("the sites have changed the answers at home")
	}
	if w.Threads = 3; !slices.Equal(fitted(t, w.Problem).Weights, h.Weights) {
		t.Error("the threads change the weights")
	}
}
