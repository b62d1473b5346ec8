package cascade_test

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
)

func TestGap(t *testing.T) {
	for want, logits := range map[float64][]float32{0: {2, 1, 2}, 1: {-3, -2}, 2: {1, 5, 3, 0}, 4: {5, 1, 1}} {
		if got := cascade.Gap(logits); got != want {
			t.Errorf("%v: %v, want %v", logits, got, want)
		}
	}
}

func TestShareAndThreshold(t *testing.T) {
	gaps := cascade.Gaps{0.5, 1, 2, 4}
	for _, share := range []float64{0, 0.25, 0.5, 0.75, 1} {
		if got := gaps.Share(gaps.Threshold(share)); got != share {
			t.Errorf("the threshold for %v gives %v", share, got)
		}
	}
	if none, all := gaps.Threshold(0), gaps.Threshold(1); none != 0 || all < 1e30 {
		t.Errorf("new images could pass the thresholds %v and %v", none, all)
	}
}

// trials draws images whose student is right more often the larger their gap, about 77% in all, and whose teacher is right for about 92%.
func trials(seed uint64, n int) (all []cascade.Trial) {
	r := random.New(random.PurposeTest, seed)
	right := func(luck, logit float64) float64 { return max(0, math.Copysign(1, 1/(1+math.Exp(-logit))-luck)) }
	for range n {
		gap, luck := -3*math.Log(1-r.Float64()), r.Float64()
		all = append(all, cascade.Trial{Gap: gap, Student: right(luck, gap-0.6), Teacher: right(luck, 1.5+gap/2)})
	}
	return all
}

// onNew returns what a threshold loses against the teacher, and the teacher's share.
func onNew(images []cascade.Trial, threshold float64) (loss, share float64) {
	for _, x := range images {
		if x.Gap < threshold {
			share++
		} else {
			loss += x.Teacher - x.Student
		}
	}
	return loss / float64(len(images)), share / float64(len(images))
}

// TestThresholdsHoldOnNewImages: 100 held-out images usually suffice to stay within a point of the teacher, or within a limit on the time.
func TestThresholdsHoldOnNewImages(t *testing.T) {
	const runs = 100
	images, accurate, quick, shares := trials(0, 50_000), 0, 0, 0.0
	for seed := range uint64(runs) {
		o := cascade.Options{Student: cascade.Cost{Milliseconds: 5}, Teacher: cascade.Cost{Milliseconds: 100}, Curve: new(cascade.NewCurve(trials(1+seed, 100)))}
		loss, share := onNew(images, o.Threshold())
		if shares += share / runs; loss <= cascade.Point {
			accurate++
		}
		o.Limit.Milliseconds = 35
		if _, share = onNew(images, o.Threshold()); o.Both(share).Milliseconds <= 35 && share > 0.15 {
			quick++
		}
	}
	if accurate < 85 || quick < 80 || shares > 0.65 {
		t.Errorf("of %d, %d are within a point and %d within the time; the mean share is %.2f", runs, accurate, quick, shares)
	}
}

// TestCurveOfOddTrials: no gain is NaN where all gaps are equal, or decide perfectly.
func TestCurveOfOddTrials(t *testing.T) {
	for want, odd := range map[float64][]cascade.Trial{
		0:   {{Student: 1, Teacher: 1}},
		1:   {{Teacher: 1}, {Teacher: 1}},
		0.5: {{Gap: 1, Teacher: 1}, {Gap: 1e30, Student: 1, Teacher: 1}},
	} {
		c := cascade.NewCurve(odd)
		if got := c.Gain(math.Inf(1)); !(math.Abs(got-want) < 0.05) {
			t.Errorf("%v: the gain is %v, want %v", odd, got, want)
		}
	}
}

// TestLead: of 100 images, the teacher gets 90 right and the student 87.
func TestLead(t *testing.T) {
	all := slices.Concat(slices.Repeat([]cascade.Trial{{Student: 1, Teacher: 1}}, 82), slices.Repeat([]cascade.Trial{{Teacher: 1}}, 8),
		slices.Repeat([]cascade.Trial{{Student: 1}}, 5), make([]cascade.Trial, 5))
	if lead := cascade.Lead(all); math.Abs(lead-0.03) > 1e-9 {
		t.Errorf("the lead is %v", lead)
	}
}

func TestChoose(t *testing.T) {
	curve := new(cascade.NewCurve(trials(1, 1000)))
	for name, c := range map[string]struct {
		lead  *float64
		curve *cascade.Curve
		limit cascade.Cost
		want  string
	}{
		"no limits":              {new(0.15), curve, cascade.Cost{}, cascade.Cascade},
		"an equal student":       {new(0.01), curve, cascade.Cost{}, cascade.Student},
		"generous limits":        {new(0.15), curve, cascade.Cost{Milliseconds: 200, Megabytes: 100}, cascade.Teacher},
		"little time":            {new(0.15), curve, cascade.Cost{Milliseconds: 40}, cascade.Cascade},
		"time for the student":   {new(0.15), curve, cascade.Cost{Milliseconds: 10.5}, cascade.Student},
		"less time than that":    {new(0.15), curve, cascade.Cost{Milliseconds: 5}, cascade.Student},
		"no room for a teacher":  {new(0.15), curve, cascade.Cost{Megabytes: 50}, cascade.Student},
		"no room for both":       {new(0.15), curve, cascade.Cost{Milliseconds: 40, Megabytes: 100}, cascade.Student},
		"tags":                   {new(0.15), nil, cascade.Cost{}, cascade.Teacher},
		"tags with little time":  {new(0.15), nil, cascade.Cost{Milliseconds: 40}, cascade.Student},
		"no held-out images":     {nil, nil, cascade.Cost{}, cascade.Teacher},
		"none, and little space": {nil, nil, cascade.Cost{Megabytes: 50}, cascade.Student},
	} {
		o := cascade.Options{
			Student: cascade.Cost{Milliseconds: 10, Megabytes: 20}, Teacher: cascade.Cost{Milliseconds: 100, Megabytes: 90}, Limit: c.limit, Lead: c.lead, Curve: c.curve,
		}
		if got, why := o.Choose(); got != c.want {
			t.Errorf("%s: the %s, since %s; want the %s", name, got, why, c.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	seed, _ := json.Marshal(cascade.Record{Version: cascade.Version, Student: "a", Teacher: "b", Threshold: 1, Gaps: cascade.Gaps{0, 2}})
	f.Add(seed)
	f.Add([]byte(`{"version":1,"student":"a","teacher":"b","gaps":[]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := cascade.Decode(data); err == nil {
			if share := r.Gaps.Share(r.Gaps.Threshold(0.5)); !(share >= 0 && share <= 1) {
				t.Errorf("the share is %v", share)
			}
		}
	})
}

// TestWeights: a teacher that corrects only a rare class is not worth asking for the accuracy, but it is for the mean recall.
func TestWeights(t *testing.T) {
	threshold := func(rare, frequent float64) float64 {
		all := []cascade.Trial{{Gap: 1, Teacher: 1, Weight: rare}, {Gap: 1.1, Teacher: 1, Weight: rare}}
		for i := range 998 {
			all = append(all, cascade.Trial{Gap: 2 + float64(i)/100, Student: 1, Teacher: 1, Weight: frequent})
		}
		return cascade.Options{Student: cascade.Cost{Milliseconds: 5}, Teacher: cascade.Cost{Milliseconds: 100}, Curve: new(cascade.NewCurve(all))}.Threshold()
	}
	if plain, mean := threshold(1, 1), threshold(500./2, 500./998); plain > 1 || mean <= 1.1 {
		t.Errorf("the thresholds are %v for the accuracy, and %v for the mean recall", plain, mean)
	}
}

// glances draws images of some classes, the first of which has a share of them. The quick student's logits are the student's with some noise.
func glances(seed uint64, images, classes int, first, noise float64) (all []cascade.Glance) {
	r := random.New(random.PurposeTest, seed)
	bell := func() float64 { return (r.Float64() + r.Float64() + r.Float64() - 1.5) * 2 }
	for range images {
		g, class := cascade.Glance{Quick: make([]float32, classes), Student: make([]float32, classes)}, 0
		if r.Float64() >= first {
			class = 1 + r.IntN(classes-1)
		}
		for k := range classes {
			if g.Student[k] = float32(bell()); k == class {
				g.Student[k] += 4
			}
			g.Quick[k] = g.Student[k] + float32(noise*bell())
		}
		all = append(all, g)
	}
	return all
}

// changes returns the shares of some images that a threshold passes on and that get another answer, and the latter among those of the first class.
func changes(all []cascade.Glance, threshold float64) (passed, changed, ofFirst float64) {
	first := 0.0
	for _, g := range all {
		own, sure := vector.Argmax(g.Student), cascade.Gap(g.Quick) > threshold
		if own == 0 {
			first++
		}
		if !sure {
			passed++
		} else if own != vector.Argmax(g.Quick) {
			if changed++; own == 0 {
				ofFirst++
			}
		}
	}
	return passed / float64(len(all)), changed / float64(len(all)), ofFirst / first
}

// TestQuickThresholdHolds: in nine draws of ten, few new answers change, of all images and of a rare class. The quick student still answers most.
func TestQuickThresholdHolds(t *testing.T) {
	for _, c := range []struct {
		held, classes int
		first         float64
	}{{40, 5, 0.2}, {100, 2, 0.1}, {300, 10, 0.03}} {
		const draws = 40
		fresh, missed, meanPassed := glances(1000, 10000, c.classes, c.first, 0.6), 0, 0.0
		for seed := range uint64(draws) {
			passed, changed, ofFirst := changes(fresh, cascade.QuickThreshold(glances(seed, c.held, c.classes, c.first, 0.6), nil))
			if meanPassed += passed / draws; changed > 0.005 || ofFirst > 0.02 {
				missed++
			}
		}
		if missed > draws/10 || meanPassed > cascade.MostPassed {
			t.Errorf("%+v: %d of %d thresholds change too many answers, and they pass on %.2f", c, missed, draws, meanPassed)
		}
	}
}

// TestSuffices: a network is hardly ever taken alone if it changes over half a percent of new answers, and never if it loses a rare class.
func TestSuffices(t *testing.T) {
	taken := func(noise float64) (draws int) {
		for seed := range uint64(40) {
			if cascade.Suffices(glances(seed, 200, 5, 0.2, noise)) {
				draws++
			}
		}
		return draws
	}
	if _, changed, _ := changes(glances(1000, 10000, 5, 0.2, 0.5), 0); changed < 0.01 || taken(0.5) > 2 || taken(0.01) < 25 {
		t.Errorf("%d draws take a network that changes %.3f of the answers, and %d one that changes next to none", taken(0.5), changed, taken(0.01))
	}
	same := slices.Repeat([]cascade.Glance{{Student: []float32{0, 4}, Quick: []float32{0, 4}}}, 1000)
	if !cascade.Suffices(same) || cascade.Suffices(append(same, cascade.Glance{Student: []float32{4, 0}, Quick: []float32{0, 4}})) {
		t.Error("one lost image of a rare class must decide")
	}
}

// TestQuickThresholdSeesABlindSpot: a defect that vanishes at half the size counts, even if only the learned images have it.
func TestQuickThresholdSeesABlindSpot(t *testing.T) {
	held, learned := glances(1, 100, 2, 0, 0.3), glances(2, 1000, 2, 0, 0.3)
	defect := cascade.Glance{Student: []float32{4, 0}, Quick: []float32{0, 4}}
	usual := cascade.QuickThreshold(held, learned)
	if passed, _, _ := changes(held, usual); math.Abs(passed-0.2) > 1e-9 {
		t.Errorf("without the defect, the threshold %v passes on %v, and not the least share", usual, passed)
	}
	if got := cascade.QuickThreshold(held, append(learned, defect)); got <= 4 {
		t.Errorf("the threshold %v lets the defect pass", got)
	}
	defect.Novel = true
	if got := cascade.QuickThreshold(held, append(learned, defect)); got != usual {
		t.Errorf("a novel image goes to the student anyway, but has raised the threshold to %v", got)
	}
}

// forms are a student and its faster forms.
var forms = []cascade.Candidate{
	{Model: cascade.Student, Score: 0.95, Milliseconds: 10, Megabytes: 17},
	{Model: cascade.Quick, Score: 0.95, Milliseconds: 6, Megabytes: 17},
	{Model: cascade.Int8, Score: 0.94, Milliseconds: 5, Megabytes: 17},
	{Model: cascade.Quicker, Score: 0.92, Milliseconds: 4, Megabytes: 17},
}

func TestWithoutTeacher(t *testing.T) {
	for limit, want := range map[cascade.Cost]string{
		{}: cascade.Quick, {Milliseconds: 12}: cascade.Student, {Milliseconds: 7}: cascade.Quick, {Milliseconds: 5}: cascade.Int8, {Milliseconds: 4.5}: cascade.Quicker,
		{Milliseconds: 1}: cascade.Quicker, {Megabytes: 20}: cascade.Student, {Megabytes: 1}: cascade.Student,
	} {
		o := cascade.Options{Student: forms[0].Cost, Limit: limit}
		if got, reason := o.WithoutTeacher(forms); got != want || strings.Contains(reason, "no model is within") != (limit.Milliseconds+limit.Megabytes == 1) {
			t.Errorf("within %v: %s, since %s", limit, got, reason)
		}
	}
	if got, _ := (cascade.Options{}).WithoutTeacher([]cascade.Candidate{forms[0], forms[3]}); got != cascade.Student {
		t.Errorf("without a limit and a quick student, the model is %s", got)
	}
}

func TestReaching(t *testing.T) {
	all := append(slices.Clone(forms), cascade.Candidate{Model: cascade.Teacher, Score: 0.98, Milliseconds: 60, Megabytes: 30})
	for _, c := range []struct {
		score, limit float64
		want         string
		reached      bool
	}{
		{0.9, 0, cascade.Quicker, true},
		{0.95, 0, cascade.Quick, true},
		{0.96, 0, cascade.Teacher, true},
		{0.99, 0, cascade.Teacher, false},
		{0.96, 20, cascade.Student, false},
		{0.9, 1, "", false},
	} {
		if got, reached := (cascade.Options{Limit: cascade.Cost{Milliseconds: c.limit}}).Reaching(all, c.score); got != c.want || reached != c.reached {
			t.Errorf("%+v: %q, %v", c, got, reached)
		}
	}
}

// TestThresholdForAnAccuracy has a teacher that mends every second one of the student's 40 least sure answers of 200.
func TestThresholdForAnAccuracy(t *testing.T) {
	var trials []cascade.Trial
	for i := range 200 {
		if trials = append(trials, cascade.Trial{Gap: float64(i), Student: 1, Teacher: 1}); i < 40 && i%2 == 0 {
			trials[i].Student = 0
		}
	}
	o := cascade.Options{Student: cascade.Cost{Milliseconds: 1}, Teacher: cascade.Cost{Milliseconds: 10}, Curve: new(cascade.NewCurve(trials))}
	if share := o.Curve.Gaps.Share(o.QuickerThreshold()); share != 0.1 {
		t.Errorf("a quicker model passes on %v unasked", share)
	}
	for _, c := range []struct{ lacking, limit, least, most float64 }{
		{-0.02, 0, 0, 0}, {0.05, 0, 0.09, 0.11}, {0.05, 9, 0.09, 0.11}, {0.05, 1.6, 0.01, 0.06}, {0.2, 0, 0.2, 0.5},
	} {
		o.Lacking, o.Limit.Milliseconds = &c.lacking, c.limit
		if share := o.Curve.Gaps.Share(o.Threshold()); share < c.least || share > c.most {
			t.Errorf("%+v: %v of the images go on", c, share)
		}
	}
}

func TestDecodeVariant(t *testing.T) {
	for text, ok := range map[string]bool{
		`{"version":1,"model":"int8"}`: true, `{"version":1,"model":"quicker"}`: true, `{"version":1,"model":"student"}`: false, `{"version":2,"model":"int8"}`: false, ``: false,
	} {
		if _, err := cascade.DecodeVariant([]byte(text)); (err == nil) != ok {
			t.Errorf("%s: %v", text, err)
		}
	}
}
