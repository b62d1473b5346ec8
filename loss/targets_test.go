package loss_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/loss"
)

func soft() loss.Config {
	c := loss.DefaultConfig(loss.CrossEntropy)
	c.Soft, c.LabelSmoothing = true, 0
	return c
}

func binaryTerm(name string) loss.Config {
	c := loss.DefaultConfig(name)
	c.Binary, c.LabelSmoothing, c.TeacherTemperature, c.StudentTemperature = true, 0, 1, 1
	return c
}

// targeted is a batch without classes.
func targeted(teacher, student, targets []float64, width int) loss.Batch {
	b := pair(teacher, student)
	b.Labels, b.Targets = slices.Repeat([]int{-1}, len(student)/width), targets
	return b
}

// once evaluates a batch in one lane.
func once(t *testing.T, b loss.Batch, terms ...loss.Config) *loss.Result {
	t.Helper()
	n := len(b.Labels)
	return evaluate(t, must(single(terms, len(b.Heads[0].Student)/n, n)), []int{n}, b, with(nil), 0)
}

func TestBinaryCrossEntropy(t *testing.T) {
	z := math.Log(3) // a probability of 3/4
	r := once(t, targeted(nil, []float64{z, 0, 5, 5, 9, z}, []float64{1, 0.5, -1, -1, -1, 0}, 2), binaryTerm(loss.CrossEntropy))
	near(t, "value", []float64{r.Loss}, []float64{(math.Log(4./3) + math.Log(4)) / 2})
	near(t, "gradient", scaled(r.Gradients[0], 2), []float64{-0.25, 0, 0, 0, 0, 0.75})
	if r.Health.Accuracy != 0.5 || r.Health.Labelled != 2 {
		t.Errorf("accuracy %v of %d labelled samples, want 0.5 of 2", r.Health.Accuracy, r.Health.Labelled)
	}
}

// TestOneTag: a sigmoid is the softmax of its logit and 0.
func TestOneTag(t *testing.T) {
	kl, two := binaryTerm(loss.KL), loss.DefaultConfig(loss.KL)
	kl.TeacherTemperature, kl.StudentTemperature, two.TeacherTemperature, two.StudentTemperature = 2, 3, 2, 3
	got := once(t, targeted([]float64{1, -2}, []float64{0.5, 4}, []float64{1, 0}, 1), binaryTerm(loss.CrossEntropy), kl)
	b, labels := pair([]float64{1, 0, -2, 0}, []float64{0.5, 0, 4, 0}), soft()
	b.Labels, labels.Soft = []int{0, 1}, false
	want := once(t, b, labels, two)
	near(t, "value", []float64{got.Loss}, []float64{want.Loss})
	near(t, "gradient", got.Gradients[0], []float64{want.Gradients[0][0], want.Gradients[0][2]})
}

func TestSoftCrossEntropy(t *testing.T) {
	logits := []float64{0, 0, 0, 5, 6, 7, math.Log(2), 0, 0} // 1/3 each; unknown; 1/2, 1/4, 1/4
	r := once(t, targeted(nil, logits, []float64{0.5, 0.5, 0, -1, -1, -1, 0.5, 0.25, 0.25}, 3), soft())
	near(t, "value", []float64{r.Loss}, []float64{math.Log(1.5) / 2})
	near(t, "gradient", scaled(r.Gradients[0], 2), []float64{-1. / 6, -1. / 6, 1. / 3, 0, 0, 0, 0, 0, 0})

	c, b := soft(), targeted(nil, logits, []float64{0, 0, 1, -1, -1, -1, 1, 0, 0}, 3)
	c.LabelSmoothing, c.ClassWeights = 0.3, []float64{0.5, 1, 3}
	got := once(t, b, c)
	c.Soft, b.Labels = false, []int{2, -1, 0}
	near(t, "gradient of one-hot targets", got.Gradients[0], once(t, b, c).Gradients[0])
}

func TestNoTargetIsKnown(t *testing.T) {
	for _, c := range []loss.Config{soft(), binaryTerm(loss.CrossEntropy)} {
		r := once(t, targeted(nil, []float64{1, 2}, []float64{-1, -1}, 2), c)
		near(t, "value and gradient", append([]float64{r.Loss}, r.Gradients[0]...), make([]float64, 3))
	}
}

func TestTargetsWithExtremeLogits(t *testing.T) {
	r := once(t, targeted([]float64{1e4, -1e4}, []float64{-1e4, 1e4}, []float64{1, 0}, 2), binaryTerm(loss.CrossEntropy), binaryTerm(loss.KL))
	near(t, "value and gradient", append([]float64{r.Loss}, r.Gradients[0]...), []float64{4e4, -2, 2})
}

// TestTargetGradients compares random losses with central differences, and with the same batch in three lanes.
func TestTargetGradients(t *testing.T) {
	const samples, h = 7, 1e-5
	for seed := range uint64(12) {
		s := random.New(random.PurposeTest, seed)
		width, labels, kl := 2+s.IntN(4), soft(), loss.DefaultConfig(loss.KL)
		if seed%2 == 0 {
			width, labels, kl = width-1, binaryTerm(loss.CrossEntropy), binaryTerm(loss.KL)
		}
		labels.Weight, labels.LabelSmoothing = s.Uniform(0.1, 1), s.Uniform(0, 0.3)
		kl.TeacherTemperature, kl.StudentTemperature = s.Uniform(1, 4), s.Uniform(1, 4)
		b := targeted(normals(s, samples*width, 2), normals(s, samples*width, 2), make([]float64, samples*width), width)
		for row := range slices.Chunk(b.Targets, width) {
			unknown, left := s.IntN(4) == 0, 1.0
			for j := range row {
				switch row[j] = s.Float64(); {
				case unknown, labels.Binary && s.IntN(4) == 0:
					row[j] = -1
				case labels.Soft && j == width-1:
					row[j] = left
				case labels.Soft:
					row[j], left = row[j]*left, left-row[j]*left
				}
			}
		}
		for j := 0; j < width && labels.Soft; j++ {
			labels.ClassWeights = append(labels.ClassWeights, s.Uniform(0.2, 3))
		}
		l := must(single([]loss.Config{labels, kl}, width, samples))
		at := func(cut ...int) *loss.Result { return evaluate(t, l, cut, b, with(nil), 0) }
		whole, cut := at(samples), at(1, 4, 2)
		if sameGlobal(t, whole, cut); !slices.Equal(gradientBits(whole), gradientBits(cut)) {
			t.Errorf("seed %d: lanes change the gradient", seed)
		}
		x, slopes := b.Heads[0].Student, make([]float64, samples*width)
		for i, v := range x {
			x[i] = v + h
			up := at(samples).Loss
			x[i] = v - h
			slopes[i], x[i] = (up-at(samples).Loss)/(2*h), v
		}
		within(t, "gradient", whole.Gradients[0], slopes, 1e-6, 1e-8)
	}
}

func TestBadTargets(t *testing.T) {
	l := must(single([]loss.Config{binaryTerm(loss.CrossEntropy)}, 2, 2))
	for _, bad := range []float64{1.5, math.NaN(), math.Inf(1)} {
		_, errs := run(t, l, []int{1, 1}, targeted(nil, make([]float64, 4), []float64{0, 1, 0, bad}, 2), with(nil), 0)
		if !errors.Is(errs[0], loss.ErrLabel) || !errors.Is(errs[1], loss.ErrLabel) {
			t.Errorf("a target of %v must fail both lanes: %v", bad, errs)
		}
	}
	if _, err := l.Lane(0, 2).Evaluate(targeted(nil, make([]float64, 4), []float64{0, 1}, 2), with(nil), 0, alone); !errors.Is(err, loss.ErrBatch) {
		t.Errorf("too few targets: %v", err)
	}
}

// TestGivenTerms: the loss weighs what its caller has computed, and adds no gradient.
func TestGivenTerms(t *testing.T) {
	first, second := loss.DefaultConfig(loss.CrossEntropy), loss.DefaultConfig("guesses")
	first.Given, second.Given, second.Weight, second.Ramp = true, true, 4, loss.Ramp{From: 0, To: 1, End: 1}
	l := must(single([]loss.Config{first, second}, 2, 1))
	b := pair(nil, []float64{1, 2})
	b.Given = map[int]float64{0: 0.5, 1: 0.25}
	r := evaluate(t, l, []int{1}, b, with(nil), 0.5)
	near(t, "weights and value", []float64{l.Weight(0, 0.5), l.Weight(1, 0.5), l.Weight(-1, 0.5), r.Loss}, []float64{1, 2, 0, 1})
	near(t, "gradient", r.Gradients[0], []float64{0, 0})
}
