package comparison_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/classes"
	"pupil/internal/task/comparison"
	"pupil/internal/task/masks"
	"pupil/internal/task/number"
	"pupil/internal/task/tags"
)

// answer makes up the label of an image with a number, and a model's prediction. A higher skill gives a better one, and the noise has a deviation of 1.
type answer func(image int, skill, noise float64) (task.Prediction, task.Truth)

var two = []string{"defective", "good"}

// sign is 1 for the one image in so many that has a class, and else -1.
func sign(image, period int) float64 { return float64(1 - 2*min(1, image%period)) }

func classified(period int) answer {
	return func(image int, skill, noise float64) (task.Prediction, task.Truth) {
		out := task.Outputs{Names: two, Logits: []float64{skill*sign(image, period) + noise, 0}}
		return classes.Task{}.Predict(out, task.Options{Top: 2}), task.Truth{Class: two[min(1, image%period)]}
	}
}

func tagged(image int, skill, noise float64) (task.Prediction, task.Truth) {
	var label target.Tagging
	out := task.Outputs{Names: two}
	for k, period := range []int{3, 7} {
		if out.Logits = append(out.Logits, skill*sign(image, period)+noise); image%period == 0 {
			label.Yes = append(label.Yes, two[k])
		}
	}
	return tags.Task{}.Predict(out, task.Options{}), task.Truth{Target: label.Encode()}
}

func counted(image int, skill, noise float64) (task.Prediction, task.Truth) {
	return number.Prediction{Value: float64(image) + math.Exp(noise-skill)}, task.Truth{Target: target.EncodeNumber(float64(image))}
}

func painted(_ int, skill, noise float64) (task.Prediction, task.Truth) {
	mask := func(edge float64) target.Mask {
		m := target.Mask{Width: 20, Height: 1, Classes: two, Pixels: make([]uint8, 20)}
		for i := int(min(edge, 20)); i < 20; i++ {
			m.Pixels[i] = 1
		}
		return m
	}
	return masks.Prediction{Mask: mask(5 + 4*math.Exp(noise-skill))}, task.Truth{Target: mask(5).Encode()}
}

func boxed(_ int, skill, noise float64) (task.Prediction, task.Truth) {
	object, elsewhere := target.Rect{0, 0, 0.4, 0.4}, target.Rect{0.5, 0.5, 1, 1}
	found := []boxes.Found{{Box: object, Score: 1 / (1 + math.Exp(-skill-noise))}, {Box: elsewhere, Score: 0.5}}
	if found[0].Score < found[1].Score {
		found[0], found[1] = found[1], found[0]
	}
	return boxes.NewPrediction(found, two, 100, 100, 0.6), task.Truth{Target: target.Objects{Boxes: []target.Box{{Class: two[0], Box: object}}}.Encode()}
}

// world is a kind of test set. Each model has its own luck with each group, as much as with each image.
type world struct {
	name         string
	task         task.Task
	answer       answer
	images, size int  // the latter of a group
	hidden       bool // the comparison is not told of the groups
}

// verdicts counts those and the decisions of some trials in which the old model has a skill of 0.7.
func (w world) verdicts(t *testing.T, trials int, skill float64) map[string]int {
	counts := map[string]int{}
	for trial := range uint64(trials) {
		side := func(model uint64, skill float64) *comparison.Side {
			s, luck, difficulty := comparison.NewSide(w.task, two), random.New(random.PurposeTest, trial, model), random.New(random.PurposeTest, trial)
			var ofGroup float64
			for i := range w.images {
				if i%w.size == 0 {
					ofGroup = luck.Normal()
				}
				p, truth := w.answer(i/w.size, skill, (difficulty.Normal()+ofGroup+luck.Normal())/math.Sqrt(3))
				if !w.hidden {
					truth.Group = fmt.Sprint(i / w.size)
				}
				if err := s.Add(p, comparison.Image{Name: fmt.Sprint(i), Truth: truth}); err != nil {
					t.Fatal(err)
				}
			}
			return s
		}
		table := comparison.Of(side(1, 0.7), side(2, skill))
		table.Decide(comparison.Bar{})
		counts[table.Verdict]++
		counts[table.Decision]++
	}
	return counts
}

// Equally good models are called different in about 5% of the trials at most, and a much worse one is nearly always found out.
func TestChanceIsSeldomCalledADifference(t *testing.T) {
	t.Parallel()
	const trials = 200
	for _, w := range []world{
		{name: "even classes", task: classes.Task{}, answer: classified(2), images: 60, size: 1},
		{name: "a rare class", task: classes.Task{}, answer: classified(10), images: 60, size: 1},
		{name: "groups", task: classes.Task{}, answer: classified(3), images: 150, size: 10},
		{name: "tags", task: tags.Task{}, answer: tagged, images: 60, size: 2},
		{name: "a number", task: number.Task{}, answer: counted, images: 40, size: 2},
		{name: "boxes", task: boxes.Task{}, answer: boxed, images: 40, size: 2},
	} {
		equal, worse := w.verdicts(t, trials, 0.7), w.verdicts(t, 10, -1.5)
		if t.Log(w.name, equal, worse); equal[comparison.Undecided] < 0.94*trials || worse[comparison.Worse] < 8 {
			t.Errorf("%s: equal models get %v, and a worse one %v", w.name, equal, worse)
		}
	}
}

// Masks have few trials, since their labels are compressed.
func TestChanceWithMasks(t *testing.T) {
	t.Parallel()
	w := world{task: masks.Task{}, answer: painted, images: 16, size: 1}
	if equal, worse := w.verdicts(t, 20, 0.7), w.verdicts(t, 3, -1.5); equal[comparison.Undecided] < 18 || worse[comparison.Worse] < 3 {
		t.Errorf("equal models get %v, and a worse one %v", equal, worse)
	}
}

func TestGroupsMatter(t *testing.T) {
	t.Parallel()
	w := world{task: classes.Task{}, answer: classified(3), images: 150, size: 10, hidden: true}
	if equal := w.verdicts(t, 30, 0.7); equal[comparison.Undecided] > 25 {
		t.Errorf("without their groups, equal models should often seem different, but get %v", equal)
	}
}

// The interval of a large difference holds the true one, and is not much wider than it needs to be.
func TestLargeDifferenceHasATightInterval(t *testing.T) {
	t.Parallel()
	const trials, images, difference = 100, 60, 0.8
	covered, widest := 0, 0.0
	for trial := range uint64(trials) {
		luck, old := random.New(random.PurposeTest, trial), []byte(strings.Repeat("a", images))
		for i := range old {
			if luck.Float64() < difference {
				old[i] = 'b'
			}
		}
		right := strings.Repeat("a", images)
		all := comparison.Of(letters(t, "ab", right, string(old)), letters(t, "ab", right, right)).All
		if widest = max(widest, all.Margin); math.Abs(all.New-all.Old-difference) <= all.Margin {
			covered++
		}
	}
	if covered < 93 || widest > 0.16 {
		t.Errorf("%d of %d intervals hold, and the widest is ± %.3f", covered, trials, widest)
	}
}
