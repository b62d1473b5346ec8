package album

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"pupil/internal/learn/confidence"
)

// The sizes of a test set.
const (
	TestBatch = 30 // images that are drawn at once
	LeastTest = 10 // labels from which on there is a score
)

// TestSet maps the images of a random sample to whether the user has labelled them without seeing a guess. They stay in their folders, but neither they
// nor their copies are in any fit, or on any board other than ShowTest and ShowAll.
type TestSet map[Sum]bool

// Has reports whether an image is in the set.
func (t TestSet) Has(sum Sum) bool {
	_, in := t[sum]
	return in
}

// TestImage is an image of the test set.
type TestImage struct {
	Sum   Sum
	Files []File // more than one if it has copies
	Label string // "": it waits for one
}

// Score is an accuracy on the test set, with its 95% interval.
type Score struct {
	Right int     `json:"right"`
	Of    int     `json:"of"`
	Low   float64 `json:"low"`
	High  float64 `json:"high"`
}

// ScoreOf scores a classifier on the images that have a label. It returns nil if these are too few.
func ScoreOf(images []TestImage, classify func(Sum) string) *Score {
	var s Score
	for _, m := range images {
		if m.Label != "" {
			if s.Of++; classify(m.Sum) == m.Label {
				s.Right++
			}
		}
	}
	if s.Of < LeastTest {
		return nil
	}
	s.Low, s.High = confidence.Interval(float64(s.Right)/float64(s.Of), s.Of)
	return &s
}

// TestStatus is how far the test set is.
type TestStatus struct {
	Key      string `json:"key"` // changes with the labels
	Labelled int    `json:"labelled"`
	Waiting  int    `json:"waiting"`
	More     int    `json:"more"`    // images that the next draw may take
	Due      int    `json:"due"`     // images to draw so that the new ones have their share
	Guessed  bool   `json:"guessed"` // some labels were given beside a guess, and the next draw may ask for them again
	Teacher  *Score `json:"teacher"` // nil: not known yet
}

// Pool returns the listing without the test set.
func (a *Album) Pool() *Listing {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.pool()
}

// pool needs a.mu.
func (a *Album) pool() *Listing {
	if len(a.settings.Test) == 0 {
		return a.listing
	}
	return a.listing.Without(func(f File) bool { return a.settings.Test.Has(a.sumOf(f)) })
}

// TestImages returns those that are in the folder, in random order.
func (a *Album) TestImages() []TestImage {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.view().testImages()
}

func (v view) testImages() (images []TestImage) {
	if len(v.settings.Test) == 0 {
		return nil
	}
	files := map[Sum][]File{}
	for _, f := range v.listing.Files {
		if sum := v.sumOf(f); v.settings.Test.Has(sum) {
			files[sum] = append(files[sum], f)
		}
	}
	for _, sum := range slices.SortedFunc(maps.Keys(files), byLot) {
		m := TestImage{Sum: sum, Files: files[sum]}
		slices.SortStableFunc(m.Files, labelledFirst)
		if v.settings.Test[sum] && m.Files[0].label >= 0 && !disputed(m.Files) {
			m.Label = m.Files[0].Class
		}
		images = append(images, m)
	}
	return images
}

func (v view) testStatus() (s TestStatus) {
	images, key := v.testImages(), fnv.New64a()
	for _, m := range images {
		if m.Label != "" {
			s.Labelled++
			fmt.Fprintln(key, m.Sum, m.Label)
		}
	}
	s.Key, s.Waiting, s.More = fmt.Sprint(key.Sum64()), len(images)-s.Labelled, v.room(len(images))
	due, _ := v.due(images)
	s.Due = min(s.More, due)
	s.Guessed = slices.ContainsFunc(v.listing.Files, func(f File) bool { return (s.Due == 0 || v.isNew(f)) && v.guessed(f) })
	if !slices.ContainsFunc(images, func(m TestImage) bool { return m.Label != "" && v.sorted.answers[m.Sum] == "" }) {
		s.Teacher = ScoreOf(images, func(sum Sum) string { return v.sorted.answers[sum] })
	}
	return s
}

// test shows the waiting images in random order, so that not even their place gives a class away.
func (v view) test() []Section {
	c := collector{}
	for i, m := range v.testImages() {
		t := v.tile(m.Files[0])
		t.Guess, t.Confidence, t.Test, t.Waiting, t.rank = "", 0, m.Sum, m.Label == "", -float32(i)
		if t.Guessed = v.guessed(m.Files[0]); disputed(m.Files) {
			t.Note = "its copies have different labels"
		}
		if t.Waiting {
			c.add("", "Waiting for your label", "", t)
		} else {
			c.add("class "+m.Label, m.Label, "", t)
		}
	}
	return c.sections(byKey)
}

// testApart shows the whole test set as one section, if there is one.
func (v view) testApart() []Section {
	apart := Section{Key: ShowTest, Title: "Test set, which stays out of training"}
	for _, s := range v.test() {
		apart.Pictures = append(apart.Pictures, s.Pictures...)
	}
	if apart.Pictures == nil {
		return nil
	}
	return []Section{apart}
}
