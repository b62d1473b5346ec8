package sorter_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/random"
	"pupil/internal/data/assisted"
)

// blobs has images of each class in turn, around a centre for each, without labels.
func blobs(images, classes, width int, noise float64) (set sorter.Set) {
	set.Classes, set.Labels = classes, slices.Repeat([]int{-1}, images)
	for i := range images {
		centre, own, row := random.New(random.PurposeTest, uint64(i%classes)), random.New(random.PurposeTest, 1, uint64(i)), make([]float32, width)
		for j := range row {
			row[j] = float32(1 + centre.Normal() + noise*own.Normal())
		}
		set.Features = append(set.Features, row)
	}
	return set
}

func label(set sorter.Set, n int) {
	for i := range n {
		set.Labels[i] = i % set.Classes
	}
}

// accuracy is that of the guesses; -1 if there are none.
func accuracy(t *testing.T, set sorter.Set) (share float64) {
	t.Helper()
	guesses, err := set.Guess(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if guesses == nil {
		return -1
	}
	for i, g := range guesses {
		if g.Class == i%set.Classes {
			share += 1 / float64(len(guesses))
		}
	}
	return share
}

func TestGuess(t *testing.T) {
	set := blobs(300, 3, 32, 0.7)
	for _, c := range []struct {
		labels    int
		low, high float64
	}{{0, -1, -1}, {1, -1, -1}, {2, 0.6, 0.67}, {3, 0.97, 1.01}} {
		if label(set, c.labels); accuracy(t, set) < c.low || accuracy(t, set) > c.high {
			t.Errorf("with %d labels the accuracy is %v", c.labels, accuracy(t, set))
		}
	}
}

// Words that have scored only some images sort the others too.
func TestWords(t *testing.T) {
	set := blobs(300, 3, 32, 0.7)
	set.Words = make([][]float64, 300)
	for i := range 30 {
		set.Words[i] = []float64{1, 1, 1}
		if set.Words[i][i%3] = 4; i == 5 && accuracy(t, set) >= 0 {
			t.Error("six images are enough to guess by")
		}
	}
	if got := accuracy(t, set); got < 0.97 {
		t.Errorf("the accuracy is %v", got)
	}
}

// The name of an empty class takes the images that it fits, and changes no other guess, however badly the other names fit.
func TestEmptyClass(t *testing.T) {
	for name, c := range map[string]struct {
		fits  func(image int) bool
		takes bool
	}{
		"nothing":      {func(int) bool { return false }, false},
		"an old class": {func(i int) bool { return i%4 == 0 }, false},
		"a new class":  {func(i int) bool { return i%4 == 3 }, true},
	} {
		set := blobs(200, 4, 32, 0.7)
		for i := range 20 {
			set.Labels[i] = (i+1)%4 - 1
		}
		before, _ := set.Guess(t.Context()) // the second call reports an error
		for i := range 200 {
			if set.Words = append(set.Words, []float64{1, 5, 1, 1}); c.fits(i) {
				set.Words[i][3] = 9
			}
		}
		after, err := set.Guess(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i, g := range after {
			if taken := c.takes && c.fits(i); taken && g.Class != 3 || !taken && g != before[i] {
				t.Fatalf("with a name that fits %s, image %d goes from %v to %v", name, i, before[i], g)
			}
		}
	}
}

func TestTestImagesAreNotFitted(t *testing.T) {
	set := blobs(90, 3, 32, 0.7)
	label(set, 6)
	without, _ := set.Guess(t.Context()) // the second call reports an error
	set.Test = blobs(120, 3, 32, 0.7).Features[90:]
	with, err := set.Guess(t.Context())
	if err != nil || len(with) != 120 || !slices.Equal(with[:90], without) || accuracy(t, set) < 0.97 {
		t.Errorf("the guesses are %v, and without test images %v; error %v", with, without, err)
	}
}

func TestNovel(t *testing.T) {
	set := blobs(200, 4, 32, 0.7)
	members := sorter.Group(set.Features)
	if label(set, 80); slices.Max(set.Novel(members, nil)) > 0 {
		t.Error("a group fits no class, though all have labels")
	}
	for i := 3; i < 80; i += 4 {
		set.Labels[i] = -1
	}
	var found [4]int
	for i, likeness := range set.Novel(members, nil) {
		if likeness > 0 {
			found[i%4]++
		}
	}
	if found[3] < 40 || slices.Max(found[:3]) > 0 {
		t.Errorf("the last class has no labels, and %v images of each are novel", found)
	}
}

// With three labels in each class, a dozen images of another stand out only beside the old unlabelled ones.
func TestNovelAmongNewImages(t *testing.T) {
	all := blobs(200, 4, 32, 0.7)
	set, members, old := sorter.Set{Classes: 3}, []sorter.Member{}, []bool{}
	for i, features := range all.Features {
		class, isOld := i%4, i < 152
		if isOld && class == 3 {
			continue
		}
		set.Features, set.Labels = append(set.Features, features), append(set.Labels, -1)
		members, old = append(members, sorter.Member{Group: class}), append(old, isOld)
		if i < 12 {
			set.Labels[len(set.Labels)-1] = class
		}
	}
	if slices.Max(set.Novel(members, nil)) > 0 {
		t.Error("so small a group stands out beside the labels alone")
	}
	for i, likeness := range set.Novel(members, old) {
		if class := members[i].Group; (likeness > 0) != (class == 3) {
			t.Errorf("image %d of class %d has the likeness %v", i, class, likeness)
		}
	}
}

// The estimate holds for easy and hard collections, also if only the most confident guesses were accepted as labels.
func TestEstimate(t *testing.T) {
	for _, noise := range []float64{1, 2.5} {
		set := blobs(1200, 4, 32, noise)
		if e, err := set.Estimate(t.Context()); e != nil || err != nil {
			t.Errorf("without labels: %v, %v", e, err)
		}
		label(set, 80)
		guesses, _ := set.Guess(t.Context()) // accuracy reports an error
		for i, g := range guesses[:400] {
			if g.Probability > 0.97 {
				set.Labels[i] = i % 4
			}
		}
		e, err := set.Estimate(t.Context())
		if want := accuracy(t, set); err != nil || math.Abs(e.Accuracy-want) > 0.08 {
			t.Errorf("noise %v: %+v, %v; the accuracy is %v", noise, e, err, want)
		}
	}
}

// Accepting all guesses leaves the estimate as it was. Without labels of the user's own there is none.
func TestAcceptedGuessesDoNotCount(t *testing.T) {
	const own = 40
	set := blobs(400, 4, 32, 2.5)
	label(set, own)
	before, _ := set.Estimate(t.Context())
	guesses, err := set.Guess(t.Context())
	if err != nil || before == nil {
		t.Fatal(before, err)
	}
	set.Assisted = slices.Repeat([]assisted.Kind{assisted.Own}, len(guesses))
	for i := own; i < len(guesses); i++ {
		set.Labels[i], set.Assisted[i] = guesses[i].Class, assisted.Accepted
	}
	if after, err := set.Estimate(t.Context()); err != nil || after == nil || *after != *before {
		t.Errorf("%+v becomes %+v, %v", before, after, err)
	}
	for i := range own {
		set.Assisted[i] = assisted.Corrected
	}
	if e, err := set.Estimate(t.Context()); e != nil || err != nil {
		t.Errorf("from corrections alone: %+v, %v", e, err)
	}
}

func TestGroups(t *testing.T) {
	set := blobs(200, 5, 32, 0.5)
	classOf := map[int]int{}
	for i, m := range sorter.Group(set.Features) {
		if class, known := classOf[m.Group]; known && class != i%5 {
			t.Fatalf("group %d has the classes %d and %d", m.Group, class, i%5)
		}
		classOf[m.Group] = i % 5
	}
	likeness := sorter.Likeness(set.Features, []int{2, 7})
	for i, v := range likeness {
		if (v > 0.5) != (i%5 == 2) {
			t.Errorf("image %d has the likeness %v", i, v)
		}
	}
	for _, n := range []int{0, 1, 9} { // all the same
		if got := sorter.Group(slices.Repeat(set.Features[:1], n)); len(got) != n {
			t.Errorf("%d copies give %v", n, got)
		}
	}
}

// BenchmarkChange is what follows a label in the studio, on one thread.
func BenchmarkChange(b *testing.B) {
	for _, c := range [][3]int{{5000, 12, 100}, {5000, 12, 2500}, {5000, 81, 800}, {50_000, 12, 2500}} {
		b.Run(fmt.Sprintf("images=%d/classes=%d/labels=%d", c[0], c[1], c[2]), func(b *testing.B) {
			set := blobs(c[0], c[1], 384, 3)
			label(set, c[2])
			for b.Loop() {
				if _, err := set.Guess(b.Context()); err != nil {
					b.Fatal(err)
				}
				if _, err := set.Estimate(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
