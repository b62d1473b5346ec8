package confidence_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
)

func TestRecallsAreRead(t *testing.T) {
	for list, want := range map[string]confidence.Recalls{
		"defective=0.98":            {"defective": 0.98},
		"dent = 99.5% , scratch=.9": {"dent": 0.995, "scratch": 0.9},
		"cats, large=0.9,a=b=0.5":   {"cats, large": 0.9, "a=b": 0.5},
		"cafe\u0301=0.9":            {"caf\u00e9": 0.9},
		"none=0.9":                  {"none": 0.9},
		"none":                      {},
	} {
		var got confidence.Recalls
		if err := got.Set(list); err != nil || got == nil || !maps.Equal(got, want) {
			t.Errorf("%q gives %v, %v; want %v", list, got, err, want)
		}
	}
	for list, want := range map[string]string{
		"": "a name and a share", "0.98": "a name and a share", "a=high": "a name and a share", "a=0,98": "a name and a share",
		"a=98": "between 0 and 1", "a=0": "between 0 and 1", "a=100%": "below 1", "a=0.9.1": "not a share", "a=0.9,a=0.8": "two recalls",
	} {
		if err := new(confidence.Recalls).Set(list); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v; want %q", list, err, want)
		}
	}
}

func FuzzRecalls(f *testing.F) {
	f.Add("a=0.9,b, c=98%")
	f.Fuzz(func(t *testing.T, list string) {
		var first, second confidence.Recalls
		if first.Set(list) != nil || len(first) == 0 {
			return
		}
		if err := second.Set(first.String()); err != nil || !maps.Equal(first, second) {
			t.Errorf("%q gives %v, which reads as %v, %v", list, first, second, err)
		}
	})
}

// parts is a population of images in groups. A defect adds to the score, unless it is one of those that cannot be seen.
type parts struct {
	lead, invisible float64
	views           int // of each part, which score nearly alike
}

// draw returns the scores of so many defective images.
func (p parts) draw(r *random.Stream, images int) (examples []confidence.Example) {
	for part := 0; len(examples) < images; part++ {
		score := 0.95 * r.Normal()
		if r.Float64() >= p.invisible {
			score += p.lead
		}
		for range p.views {
			examples = append(examples, confidence.Example{Score: score + math.Sqrt(1-0.95*0.95)*r.Normal(), Group: fmt.Sprint(part)})
		}
	}
	return examples
}

// recall is the true one at a threshold.
func (p parts) recall(threshold float64) float64 {
	above := func(mean float64) float64 { return math.Erfc((threshold-mean)/math.Sqrt2) / 2 }
	return p.invisible*above(0) + (1-p.invisible)*above(p.lead)
}

func TestRecallHoldsInNineDrawsOfTen(t *testing.T) {
	const draws = 200
	r := random.New(random.PurposeTest, 1)
	for _, p := range []parts{{2, 0, 1}, {6, 0.03, 1}, {3, 0.01, 6}} {
		for _, images := range []int{30, 120, 600} {
			for _, recall := range []float64{0.8, 0.98} {
				held, alarms := 0, 0.0
				for range draws {
					good := make([]float64, 200)
					for i := range good {
						good[i] = r.Normal()
					}
					record := confidence.Record{Curves: []confidence.Curve{confidence.NewCurve("a", p.draw(r, images), good)}}
					thresholds, points, err := record.Thresholds([]string{"a"}, []float64{0.999}, confidence.Recalls{"a": recall})
					if err != nil {
						t.Fatal(err)
					}
					if alarms += *points[0].FalseAlarms / draws; p.recall(confidence.Logit(thresholds[0])) >= recall {
						held++
					}
				}
				if held < 0.9*draws {
					t.Errorf("%+v: a recall of %v from %d images holds in %d of %d draws", p, recall, images, held, draws)
				}
				if p.invisible == 0 && images == 600 && recall == 0.8 && alarms > 0.16 { // The best threshold has 12%.
					t.Errorf("%+v: a recall of %v costs %.2f, which is a wider margin than %d images need", p, recall, alarms, images)
				}
			}
		}
	}
}

// classes returns a record of images whose own class leads by so much, and the logits of new ones, by class.
func classes(leads []float64, each int) (record *confidence.Record, fresh [][][]float64) {
	r := random.New(random.PurposeTest, 3)
	draw := func(class int) []float64 {
		logits := make([]float64, len(leads))
		for k := range logits {
			logits[k] = r.Normal()
		}
		logits[class] += leads[class]
		return logits
	}
	record, fresh = &confidence.Record{Temperature: 2}, make([][][]float64, len(leads))
	for class := range leads {
		for range each {
			record.Rows = append(record.Rows, confidence.NewRow(class, 0, draw(class), nil, each*len(leads)))
		}
		for range 1000 {
			fresh[class] = append(fresh[class], draw(class))
		}
	}
	return record, fresh
}

// share returns how many of some images get an answer.
func share(images [][]float64, offsets []float64, answer int) (share float64) {
	for _, logits := range images {
		moved := slices.Clone(logits)
		if confidence.Shift(moved, &confidence.Record{Bias: offsets}); vector.Argmax(moved) == answer {
			share += 1 / float64(len(images))
		}
	}
	return share
}

func numbered(n int) (names []string) {
	for k := range n {
		names = append(names, fmt.Sprint(k))
	}
	return names
}

func TestClassesReachTheirRecalls(t *testing.T) {
	for name, c := range map[string]struct {
		leads  []float64
		wanted confidence.Recalls
	}{
		"one of two":                   {[]float64{1, 1}, confidence.Recalls{"1": 0.95}},
		"less than it has":             {[]float64{2, 2}, confidence.Recalls{"0": 0.7}},
		"both of two":                  {[]float64{2.5, 2.5}, confidence.Recalls{"0": 0.97, "1": 0.75}},
		"two rivals among others":      {[]float64{2, 2, 3, 3}, confidence.Recalls{"0": 0.85, "1": 0.85}},
		"too many classes to keep all": {slices.Repeat([]float64{3}, 20), confidence.Recalls{"7": 0.95}},
	} {
		t.Run(name, func(t *testing.T) {
			record, fresh := classes(c.leads, 300)
			names := numbered(len(c.leads))
			offsets, points, err := record.Offsets(names, c.wanted, 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range points {
				k := slices.Index(names, p.Name)
				if got := share(fresh[k], offsets, k); got < p.Recall || got > p.Recall+0.12 && len(c.wanted) < len(names) {
					t.Errorf("class %d has a recall of %.3f on new images; want a little over %v", k, got, p.Recall)
				}
				if got := share(slices.Concat(slices.Delete(slices.Clone(fresh), k, k+1)...), offsets, k); math.Abs(got-*p.FalseAlarms) > 0.05 {
					t.Errorf("class %d has %.3f false alarms on new images; it promised %.3f", k, got, *p.FalseAlarms)
				}
			}

			// An exported file has the offsets in its weights, and must not get them again.
			moved := record.Moved(offsets, 0)
			again, _, err := moved.Offsets(names, c.wanted, 0)
			if err != nil || slices.Max(again) > 0.0021 || slices.Min(again) < -0.0021 {
				t.Errorf("the moved record asks for the offsets %v, %v", again, err)
			}
			if moved.Bias[0] != 2*offsets[0] || moved.Answers() != len(record.Rows) {
				t.Errorf("the moved record has the bias %v for the offsets %v, and %d answers", moved.Bias, offsets, moved.Answers())
			}
		})
	}
}

func TestRecallIsNotLoweredForNothing(t *testing.T) {
	record, _ := classes([]float64{12, 12}, 100)
	offsets, points, err := record.Offsets([]string{"good", "bad"}, confidence.Recalls{"bad": 0.9}, 0)
	if err != nil || offsets[1] != 0 || points[0].Text() != "to catch 90% of bad, expect under 1% of good to be flagged" {
		t.Errorf("got %v, %v, %v; want the usual answers", offsets, points, err)
	}
}

// A defect that cannot be seen has a lower score than all good parts, but that is no reason to flag them all.
func TestOneHiddenDefectDoesNotFlagEverything(t *testing.T) {
	r, good := random.New(random.PurposeTest, 7), make([]float64, 200)
	for i := range good {
		good[i] = r.Normal()
	}
	defects := append(parts{5, 0, 1}.draw(r, 15), confidence.Example{Score: -9})
	record := confidence.Record{Curves: []confidence.Curve{confidence.NewCurve("a", defects, good)}}
	if _, points, err := record.Thresholds([]string{"a"}, []float64{0.5}, confidence.Recalls{"a": 0.8}); err != nil || *points[0].FalseAlarms > 0.6 {
		t.Errorf("got %+v, %v", points, err)
	}
}

func TestRefusedRecalls(t *testing.T) {
	many, _ := classes([]float64{1, 1}, 300)
	few, _ := classes([]float64{1, 1}, 12)
	for want, c := range map[string]struct {
		record *confidence.Record
		wanted confidence.Recalls
	}{
		"0=0.9,1=0.9 cannot hold together":                           {many, confidence.Recalls{"0": 0.9, "1": 0.9}},
		`takes about 149 held-out examples of "0", and there are 12`: {few, confidence.Recalls{"0": 0.98}},
		"no scores": {many.Inherited(), confidence.Recalls{"0": 0.5}},
	} {
		if _, _, err := c.record.Offsets(numbered(2), c.wanted, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}

	objects := slices.Repeat([]confidence.Example{{Score: 1}, {Score: 2}, {Score: 3}, {Score: math.Inf(-1)}}, 50)
	c := confidence.NewCurve("dent", objects, []float64{0, 1.5})
	c.PerImage = new(0.5)
	boxes := confidence.Record{Curves: []confidence.Curve{c}}
	if _, _, err := boxes.Thresholds([]string{"dent"}, []float64{0.5}, confidence.Recalls{"dent": 0.9}); err == nil || !strings.Contains(err.Error(), "misses 50 of the 200") {
		t.Errorf("got %v for objects that are never found", err)
	}
	_, points, err := boxes.Thresholds([]string{"dent"}, []float64{0.9}, confidence.Recalls{"dent": 0.6})
	if err != nil || points[0].Text() != "to catch 60% of dent, expect 0.25 false boxes per image" {
		t.Errorf("got %v, %v", points, err)
	}
}

func TestCascadeReachesItsRecall(t *testing.T) {
	const gap, images = 1.5, 2000
	r, record := random.New(random.PurposeTest, 5), confidence.Record{}
	draw := func(class int) (student, teacher []float64) {
		return []float64{0, float64(2*class-1) + r.Normal()}, []float64{0, float64(4*class-2) + 1.5*r.Normal()}
	}
	for i := range images {
		student, teacher := draw(i % 2)
		record.Rows = append(record.Rows, confidence.NewRow(i%2, 0, student, teacher, images))
	}
	offsets, _, err := record.Offsets(numbered(2), confidence.Recalls{"1": 0.97}, gap)
	found := 0.0
	for range 5000 {
		deciding, teacher := draw(1)
		if math.Abs(deciding[1]+offsets[1]) < gap {
			deciding = teacher
		}
		if deciding[1]+offsets[1] > 0 {
			found += 1.0 / 5000
		}
	}
	if err != nil || found < 0.97 || found > 0.99 {
		t.Errorf("the cascade finds %.3f, %v; want a little over 0.97", found, err)
	}
}

func TestAUCCountsTiesAsHalves(t *testing.T) {
	if got := confidence.AUC([]float32{3, 1, 2}, []float32{2, 0}); got != 4.5/6 {
		t.Errorf("got %v", got)
	}
}

func TestDamagedRowsAreRefused(t *testing.T) {
	for _, text := range []string{
		`{"rows":[{"label":2,"logits":[0,1]}]}`, `{"rows":[{"label":0,"logits":[0]}]}`, `{"rows":[{"label":0,"classes":[0,5],"logits":[0,1]}]}`,
		`{"rows":[{"label":0,"logits":[0,1],"teacher":[1]}]}`, `{"curves":[{"positive":[2,1]}]}`, `{"min_recall":{"a":1.5}}`,
	} {
		var r confidence.Record
		if err := json.Unmarshal([]byte(text), &r); err != nil || r.Check() == nil && r.Fits(2) == nil {
			t.Errorf("%s is taken (%v)", text, err)
		}
	}
}
