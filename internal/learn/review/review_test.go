package review_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/review"
)

const width = 48

// point is a random vector, the same for the same key.
func point(length float64, key ...uint64) []float32 {
	r, v := random.New(append([]uint64{random.PurposeTest}, key...)...), make([]float32, width)
	for j := range v {
		v[j] = float32(length * r.Normal() / math.Sqrt(width))
	}
	return v
}

// add adds an image whose features are the sum of some points.
func add(s *review.Set, p review.Picture, points ...[]float32) {
	sum := make([]float32, width)
	for _, v := range points {
		for j := range sum {
			sum[j] += v[j]
		}
	}
	s.Images, s.Features = append(s.Images, p), append(s.Features, sum...)
}

// clouds has a cloud of images for each class; image i is of class i % classes.
func clouds(classes, each int) review.Set {
	s := review.Set{Classes: classes}
	for i := range classes * each {
		add(&s, review.Picture{Label: i % classes}, point(1, 0, uint64(i%classes)), point(1.1, 1, uint64(i)))
	}
	return s
}

func run(t *testing.T, s review.Set, o review.Options) *review.Report {
	t.Helper()
	r, err := review.Run(t.Context(), s, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// found prints the images of a kind's findings, sorted.
func found(r *review.Report, kind review.Kind) string {
	var all [][]int
	for _, f := range r.Of(kind) {
		all = append(all, f.Images)
	}
	slices.SortFunc(all, slices.Compare)
	return fmt.Sprint(all)
}

func TestNothingWrong(t *testing.T) {
	r := run(t, clouds(4, 40), review.Options{})
	if a := r.Accuracy; len(r.Findings) > 0 || len(r.Twins) > 0 || r.InSeries || a.Images != 160 || a.Alike < 0.97 || a.Scenes != a.Alike {
		t.Errorf("%+v, %+v", r, a)
	}
}

func TestFeaturesAreOnlyRead(t *testing.T) {
	s := clouds(4, 40)
	s.Images[5].Label = 0
	byRows := review.Set{Classes: s.Classes, Images: s.Images, Rows: slices.Collect(slices.Chunk(s.Features, width))}
	if a, b := run(t, s, review.Options{}), run(t, byRows, review.Options{}); !reflect.DeepEqual(a, b) {
		t.Errorf("a matrix gives %+v, rows give %+v", a, b)
	}
	if !slices.Equal(s.Features, clouds(4, 40).Features) {
		t.Error("the features have changed")
	}
}

func TestWrongLabels(t *testing.T) {
	for classes, each := range map[int]int{4: 40, 310: 7} { // with many classes, each is its mean
		s := clouds(classes, each)
		s.Images[5].Label, s.Images[42].Label, s.Images[99].Label = 0, 1, 2
		first := run(t, s, review.Options{Threads: 2}).Of(review.Label)
		if len(first) < 3 || classes == 4 && len(first) > 3 {
			t.Fatalf("%d classes: %+v", classes, first)
		}
		for _, f := range first[:3] {
			if i := f.Images[0]; i != 5 && i != 42 && i != 99 || classes == 4 && f.Suggested != i%classes {
				t.Errorf("%d classes: %+v", classes, f)
			}
		}
	}
}

// TestLabelsThatSayNothing: where features cannot distinguish classes, no label is blamed.
func TestLabelsThatSayNothing(t *testing.T) {
	s := review.Set{Classes: 3}
	for i := range 200 {
		add(&s, review.Picture{Label: max(0, i%10-7)}, point(1, uint64(i)))
	}
	if r := run(t, s, review.Options{}); len(r.Of(review.Label)) > 0 {
		t.Errorf("%+v", r.Of(review.Label))
	}
}

func TestTwinClasses(t *testing.T) {
	s := clouds(4, 60)
	s.Classes++
	for i := 1; i < len(s.Images); i += 8 {
		s.Images[i].Label = 4
	}
	if r := run(t, s, review.Options{}); len(r.Twins) != 1 || r.Twins[0].Classes != [2]int{1, 4} || len(r.Of(review.Label)) > 0 {
		t.Errorf("twins %+v, labels %s", r.Twins, found(r, review.Label))
	}
}

func TestOutliers(t *testing.T) {
	s := clouds(3, 40)
	for i := range 3 { // which are like each other
		add(&s, review.Picture{Label: i}, point(3, 2), point(1, 3, uint64(i)))
	}
	if r := run(t, s, review.Options{}); found(r, review.Outlier) != "[[120] [121] [122]]" || len(r.Of(review.Label)) > 0 {
		t.Errorf("%+v", r.Findings)
	}
}

// TestSeries: where scenes say much and classes little, a random split flatters.
func TestSeries(t *testing.T) {
	s := review.Set{Classes: 3}
	for i := range 180 {
		scene := i / 10
		add(&s, review.Picture{Label: scene % 3, Test: i < 3 || scene == 17}, point(0.2, 0, uint64(scene%3)), point(1, 1, uint64(scene)), point(0.2, 2, uint64(i)))
	}
	r := run(t, s, review.Options{})
	if a := r.Accuracy; !r.InSeries || len(r.Of(review.Series)) != 18 || len(r.Groups) != 18 || r.Leaked != 3 || a.Alike < 0.95 || a.Scenes > 0.7 {
		t.Errorf("%d series, %d groups, %d leaked, %+v", len(r.Of(review.Series)), len(r.Groups), r.Leaked, a)
	}
}

// TestSeriesInASample: few pairs mean many series where most images are missing.
func TestSeriesInASample(t *testing.T) {
	s := clouds(2, 40)
	for i := range 14 {
		add(&s, review.Picture{Label: i / 2 % 2}, point(1.5, 2, uint64(i/2)), point(0.2, 3, uint64(i)))
	}
	for omitted, want := range map[int]bool{0: false, 900: true} {
		if s.Omitted = omitted; run(t, s, review.Options{}).InSeries != want {
			t.Errorf("with %d omitted: in series is not %v", omitted, want)
		}
	}
}

// TestClassOfOneScene: such a series is reported, but cannot be held out.
func TestClassOfOneScene(t *testing.T) {
	s := clouds(2, 30)
	s.Classes++
	for i := range 10 {
		add(&s, review.Picture{Label: 2}, point(1.5, 2), point(0.2, 3, uint64(i)))
	}
	if r := run(t, s, review.Options{}); found(r, review.Series) != "[[60 61 62 63 64 65 66 67 68 69]]" || len(r.Groups) > 0 {
		t.Errorf("series %s, groups %v", found(r, review.Series), r.Groups)
	}
}

func TestNext(t *testing.T) {
	chosen := func(s review.Set, n int) (classes []int) {
		for _, f := range run(t, s, review.Options{Next: n}).Of(review.Next) {
			classes = append(classes, f.Images[0]%6)
		}
		return slices.Sorted(slices.Values(classes))
	}
	s := clouds(6, 30)
	for i := 24; i < len(s.Images); i++ {
		s.Images[i].Label = -1
	}
	for i := range 24 {
		if i%6 >= 4 {
			s.Images[i].Label = -1
		}
	}
	if got := fmt.Sprint(chosen(s, 2)); got != "[4 5]" {
		t.Errorf("with labels of the classes 0 to 3: %s", got)
	}
	if got := len(chosen(s, 1000)); got != 180-16 {
		t.Errorf("%d of 164 unlabelled images", got)
	}
	for i := range s.Images {
		s.Images[i].Label = -1
	}
	if got := fmt.Sprint(chosen(s, 6)); got != "[0 1 2 3 4 5]" {
		t.Errorf("without labels: %s", got)
	}
}

// TestManyImages: the forest finds near neighbours, whatever the threads.
func TestManyImages(t *testing.T) {
	s := review.Set{}
	for i := range 4400 {
		add(&s, review.Picture{Label: -1}, point(1, 0, uint64(i%4000)), point(0.2, 1, uint64(i)))
	}
	one, three := run(t, s, review.Options{}), run(t, s, review.Options{Threads: 3})
	if n := len(one.Of(review.Series)); n < 396 || n > 400 || !reflect.DeepEqual(one.Findings, three.Findings) {
		t.Errorf("%d of 400 pairs with one thread, %d with three", n, len(three.Of(review.Series)))
	}
}

// TestOddSets: tiny sets, empty classes, equal features and equal files give a report that is in order.
func TestOddSets(t *testing.T) {
	for seed := range uint64(150) {
		r := random.New(random.PurposeTest, seed)
		s, different := review.Set{Classes: r.IntN(5)}, 1+r.IntN(30)
		for range 1 + r.IntN(30) {
			p := review.Picture{Name: fmt.Sprintf("%.*s%d.jpg", r.IntN(4), "a/b", r.IntN(9)), Label: r.IntN(s.Classes+1) - 1, Test: r.IntN(4) == 0, Sum: fmt.Sprint(r.IntN(2 * different))}
			add(&s, p, point(1, uint64(r.IntN(different))))
		}
		if seed%5 == 0 {
			s.Features = nil
		}
		findings := run(t, s, review.Options{Next: r.IntN(40)}).Findings
		for i, f := range findings {
			if !(f.Score >= 0 && f.Score <= 1) || !slices.IsSorted(f.Images) || i > 0 && findings[i-1].Kind == f.Kind && findings[i-1].Score < f.Score {
				t.Fatalf("seed %d: finding %d of %+v", seed, i, findings)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	for what, change := range map[string]func(*review.Set, *review.Options){
		"no images":       func(s *review.Set, _ *review.Options) { s.Images = nil },
		"a value missing": func(s *review.Set, _ *review.Options) { s.Features = s.Features[1:] },
		"NaN":             func(s *review.Set, _ *review.Options) { s.Features[3] = float32(math.NaN()) },
		"a row missing":   func(s *review.Set, _ *review.Options) { s.Rows = [][]float32{{1}} },
		"a short row":     func(s *review.Set, _ *review.Options) { s.Rows = slices.Collect(slices.Chunk(s.Features[1:], width)) },
		"a label":         func(s *review.Set, _ *review.Options) { s.Images[0].Label = 2 },
		"too many next":   func(_ *review.Set, o *review.Options) { o.Next = review.MaxNext + 1 },
	} {
		s, o := clouds(2, 3), review.Options{}
		change(&s, &o)
		if _, err := review.Run(t.Context(), s, o); err == nil {
			t.Errorf("%s is taken", what)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := review.Run(ctx, clouds(2, 3), review.Options{}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestCrowdsAreNoSeries: features in which a class is dense, as those of a classifier of it are, make no series. Neither do its numbered names. A burst
// within the crowd still does, and so does a long film, though some of its frames are blurred.
func TestCrowdsAreNoSeries(t *testing.T) {
	s := review.Set{Classes: 4}
	for i := range uint64(600) {
		spread := 0.15 + 0.7*math.Pow(random.New(random.PurposeTest, 7, i).Uniform(0, 1), 3)
		add(&s, review.Picture{Label: int(i % 3), Name: fmt.Sprint(i, ".png")}, point(1, 0, i%3), point(spread, 1, i))
	}
	for i := range uint64(3) {
		add(&s, review.Picture{Label: 0}, point(1, 0, 0), point(0.3, 2), point(0.03, 3, i))
	}
	for i := range 62 {
		angle, blur := float64(i%60)/30, 0.02+0.8*float64(i/60)
		add(&s, review.Picture{Label: 3}, point(math.Cos(angle), 4), point(math.Sin(angle), 5), point(blur, 6, uint64(i)))
	}
	r, sizes := run(t, s, review.Options{}), map[int]int{}
	for _, f := range r.Of(review.Series) {
		sizes[f.Images[0]] = len(f.Images)
	}
	if r.InSeries || fmt.Sprint(sizes) != "map[600:3 603:60]" {
		t.Errorf("in series: %v; their lengths by first image: %v", r.InSeries, sizes)
	}
}

func TestNextFindsRareClassesFirst(t *testing.T) {
	s := clouds(6, 30)
	for i := range s.Images { // the classes 4 and 5 have four and two labels, and the others twenty
		if i >= 120 || i%6 == 4 && i >= 24 || i%6 == 5 && i >= 12 {
			s.Images[i].Label = -1
		}
	}
	var classes []int
	chosen := map[int]bool{}
	for _, f := range run(t, s, review.Options{Next: 8}).Of(review.Next) {
		classes, chosen[f.Images[0]] = append(classes, f.Images[0]%6), true
	}
	if len(chosen) != 8 || !slices.Equal(classes[:6], []int{5, 5, 4, 5, 4, 5}) {
		t.Errorf("%d different images, of the classes %v", len(chosen), classes)
	}
}
