package sweep

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// estimate is a mean with its standard error; with one value there is none.
type estimate struct {
	mean, err float64
	n         int
}

func estimateOf(values []float64) estimate {
	e := estimate{n: len(values)}
	for _, v := range values {
		e.mean += v / float64(e.n)
	}
	if e.n > 1 {
		var squares float64
		for _, v := range values {
			squares += (v - e.mean) * (v - e.mean)
		}
		e.err = math.Sqrt(squares / float64(e.n-1) / float64(e.n))
	}
	return e
}

// points writes it in percentage points.
func (e estimate) points(format string) string {
	switch e.n {
	case 0:
		return "–"
	case 1:
		return fmt.Sprintf(format, 100*e.mean)
	}
	return fmt.Sprintf(format+" ± %.2f", 100*e.mean, 100*e.err)
}

// table compares the settings that have results, the best first. Gains over the setting to compare with are those of the same seeds, which
// have the same first weights and views.
func (s *sweep) table(tasks []task, have results) string {
	type row struct {
		setting        string
		accuracy, gain estimate
		minutes        float64
	}
	reference := map[int]float64{}
	for _, t := range tasks {
		if r, ok := have[t.key]; ok && t.setting == s.Compare {
			reference[t.seed] = r.Accuracy
		}
	}
	var all []row
	for _, c := range s.settings {
		var accuracies, gains []float64
		var seconds float64
		for _, t := range tasks {
			r, ok := have[t.key]
			if !ok || t.setting != c.name {
				continue
			}
			accuracies, seconds = append(accuracies, r.Accuracy), seconds+r.Seconds
			if base, ok := reference[t.seed]; ok && c.name != s.Compare {
				gains = append(gains, r.Accuracy-base)
			}
		}
		if n := len(accuracies); n > 0 {
			all = append(all, row{c.name, estimateOf(accuracies), estimateOf(gains), seconds / 60 / float64(n)})
		}
	}
	slices.SortStableFunc(all, func(a, b row) int { return cmp.Compare(b.accuracy.mean, a.accuracy.mean) })
	var b strings.Builder
	fmt.Fprintf(&b, "| setting | seeds | accuracy, %% | above `%s` | minutes |\n| --- | --- | --- | --- | --- |\n", s.Compare)
	for _, r := range all {
		fmt.Fprintf(&b, "| `%s` | %d | %s | %s | %.0f |\n", r.setting, r.accuracy.n, r.accuracy.points("%.2f"), r.gain.points("%+.2f"), r.minutes)
	}
	return b.String()
}
