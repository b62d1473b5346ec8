package fewshot

import (
	"slices"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// mended returns the classes of a world's site once they have been checked against its clusters, starting from some wrong ones.
func (w *world) mended(t *testing.T, wrong func(image int) int) (c *clustering, truth []int) {
	t.Helper()
	f, err := openSite(t.Context(), w.Problem, 1, false)
	if err != nil {
		t.Fatal(err)
	}
	c, truth = f.clustering(), subset.Pick(w.truth, f.rows)
	for at, image := range f.rows {
		c.classes[at] = wrong(image)
	}
	c.mend()
	return c, truth
}

func agreeing(a, b []int) float64 {
	return float64(len(subset.Where(len(a), func(i int) bool { return a[i] == b[i] }))) / float64(len(a))
}

func TestASwallowedClassComesBack(t *testing.T) {
	w := newWorld().add(1, 8, nil, 60, 60, 60, 60)
	c, truth := w.mended(t, func(image int) int { return min(w.truth[image], 2) })
	if got := agreeing(c.classes, truth); got < 0.99 || c.doubtful != nil {
		t.Errorf("%.2f right, and the classes %v are doubtful", got, c.doubtful)
	}
}

func TestAnAbsentClassGivesUpItsPartOfAnother(t *testing.T) {
	w := newWorld().add(1, 6, nil, 60, 60, 90)
	c, truth := w.mended(t, func(image int) int {
		if w.truth[image] == 2 && w.Features[image*w.Width+20] > 5.5 {
			return 3
		}
		return w.truth[image]
	})
	if !slices.Equal(c.classes, truth) {
		t.Errorf("the classes have %v images", sizes(c.members()))
	}
}

func TestTwoKindsOfOneClassFillNoAbsentOne(t *testing.T) {
	w := newWorld().add(1, 6, nil, 60, 60, 50).add(1, 6, map[int]float64{30: 12}, 0, 0, 50)
	if c, truth := w.mended(t, func(image int) int { return w.truth[image] }); !slices.Equal(c.classes, truth) {
		t.Errorf("the classes have %v images", sizes(c.members()))
	}
}

// The cluster leans towards the first class, and either of two others could be the one that it shows.
func TestAClusterThatResemblesNoVanishedClassIsDoubtful(t *testing.T) {
	w := newWorld().add(1, 6, nil, 60, 60).add(1, 2, map[int]float64{30: 14}, 60)
	c, _ := w.mended(t, func(image int) int { return w.truth[image] })
	if last := c.classes[len(c.classes)-60:]; len(c.doubtful) != 1 || slices.Min(last) != c.doubtful[0] || slices.Max(last) != c.doubtful[0] {
		t.Fatalf("the classes %v are doubtful, and the cluster has %v", c.doubtful, last)
	}
}

func TestTheImagesOfADoubtfulClassAreWithheld(t *testing.T) {
	w := newWorld().add(1, 6, nil, 30, 30, 30, 30)
	a := w.adapt(t, LearntPrior)
	if err := a.markStrays(w.only(a.Images), []int{3}); err != nil {
		t.Fatal(err)
	}
	if got := subset.Where(len(a.Strays), func(i int) bool { return a.Strays[i] }); !slices.Equal(got, subset.All(120)[90:]) {
		t.Errorf("the strays are %v", got)
	}
}

func TestAgreementDoesNotDependOnTheCentre(t *testing.T) {
	w := newWorld().add(1, 6, towards(3), 60, 60)
	f, err := openSite(t.Context(), w.Problem, 1, false)
	if err != nil {
		t.Fatal(err)
	}
	c := f.clustering()
	c.classes = subset.Pick(w.truth, f.rows)
	right := c.agreement()
	for i := range c.classes {
		c.classes[i] += 2
	}
	if wrong := c.agreement(); right < 0.9 || wrong > 0.2 {
		t.Errorf("the right classes agree by %.2f, and the wrong ones by %.2f", right, wrong)
	}
}

// Jobs without teacher.head.clusters must keep their students.
func TestTheLaggingPriorKeepsItsAnswers(t *testing.T) {
	a := newWorld().add(1, 5, towards(0), 20, 200, 120, 60).adapt(t, LaggingPrior)
	if got, want := vector.Dot(a.Weights, a.Weights), 15.522573755011836; got < want*(1-1e-4) || got > want*(1+1e-4) {
		t.Errorf("the squared length of the weights is %v, and was %v", got, want)
	}
}
