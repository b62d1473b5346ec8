package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// This file turns the ground's attempts into tables.

type attempts []attempt

func (all attempts) where(keep func(attempt) bool) attempts {
	return slices.DeleteFunc(slices.Clone(all), func(a attempt) bool { return !keep(a) })
}

func (all attempts) heads() attempts {
	return all.where(func(a attempt) bool { return strings.HasPrefix(a.Kind, headKind) })
}

func (all attempts) fresh() attempts {
	return all.where(func(a attempt) bool { return !a.stale })
}

func (all attempts) by(way string) attempts {
	return all.where(func(a attempt) bool { return a.Way == way })
}

// split divides the attempts by a key, in the order of its first appearance.
func (all attempts) split(key func(attempt) string) (parts []attempts) {
	places := map[string]int{}
	for _, a := range all {
		if _, seen := places[key(a)]; !seen {
			places[key(a)], parts = len(parts), append(parts, nil)
		}
		parts[places[key(a)]] = append(parts[places[key(a)]], a)
	}
	return parts
}

// rows returns the attempts of each situation in which the default was tried.
func (all attempts) rows() []attempts {
	return slices.DeleteFunc(all.split(attempt.String), func(row attempts) bool { return len(row.by(byDefault)) == 0 })
}

func (all attempts) mean(of func(attempt) float64) float64 {
	var values []float64
	for _, a := range all {
		values = append(values, of(a))
	}
	return mean(values)
}

func (all attempts) score() float64 { return all.mean(func(a attempt) float64 { return a.Score }) }

// marked is the score of one way's attempts, with the mark of an earlier recipe if they are stale.
func (all attempts) marked() string {
	if all[0].stale {
		return tenths(all.score()) + earlier
	}
	return tenths(all.score())
}

// milliseconds returns the mean of the students that have been timed, or 0.
func (all attempts) milliseconds() float64 {
	if timed := all.where(func(a attempt) bool { return a.MS > 0 }); len(timed) > 0 {
		return timed.mean(func(a attempt) float64 { return a.MS })
	}
	return 0
}

// newest returns the attempts of one way that are not stale, or all if there are no others.
func (all attempts) newest() attempts {
	if len(all.fresh()) > 0 {
		return all.fresh()
	}
	return all
}

// rival returns the attempts of the best simpler way in a row, or nil if it has none. A default that is not stale is compared with no way that is.
func (all attempts) rival() attempts {
	stale := all.by(byDefault).newest()[0].stale
	simpler := all.where(func(a attempt) bool {
		return a.stale == stale && !slices.Contains([]string{byDefault, withTIM, laggingPrior, uniformPrior, withJoint}, a.Way)
	})
	if len(simpler) == 0 {
		return nil
	}
	return slices.MaxFunc(simpler.split(func(a attempt) string { return a.Way }), func(a, b attempts) int { return cmp.Compare(a.score(), b.score()) })
}

// lead is by how many points the default of a row is ahead of its rival.
func (all attempts) lead() difference { return all.by(byDefault).newest().ahead(all.rival()) }

// regret is by how many points it is behind. Being ahead makes up for nothing.
func (all attempts) regret() float64 { return max(0, -mean(all.lead())) }

// regrets sums up the rows that have a rival and are not stale, separately for those that were kept apart.
func (all attempts) regrets() string {
	rows := [][]string{{"situations", "number", "mean regret", "over 2 points", "highest regret", "seeds' deviation"}}
	for _, apart := range []bool{false, true} {
		rivalled := slices.DeleteFunc(all.fresh().rows(), func(row attempts) bool { return row[0].Apart != apart || len(row.lead()) == 0 })
		if len(rivalled) == 0 {
			continue
		}
		var regrets, variances []float64
		over := 0
		for _, row := range rivalled {
			if regrets = append(regrets, row.regret()); row.regret() > 2 {
				over++
			}
		}
		for _, own := range all.fresh().by(byDefault).rows() { // The seeds need no rival.
			if own[0].Apart == apart && len(own) > 1 {
				variances = append(variances, own.variance())
			}
		}
		worst, deviation := rivalled[slices.Index(regrets, slices.Max(regrets))], ""
		if variances != nil {
			deviation = tenths(math.Sqrt(mean(variances)))
		}
		rows = append(rows, []string{
			map[bool]string{false: "used for tuning", true: "kept apart"}[apart], fmt.Sprint(len(regrets)), fmt.Sprintf("%.2f", mean(regrets)), fmt.Sprint(over),
			fmt.Sprintf("%.1f (%v)", worst.regret(), worst[0].situation), deviation,
		})
	}
	return table(rows)
}

// ranges says how often the ranges that today's default has printed have held.
func (all attempts) ranges() string {
	printed := all.fresh().by(byDefault).where(func(a attempt) bool { return a.Range != nil })
	if len(printed) == 0 {
		return ""
	}
	held, miss := printed.where(func(a attempt) bool { return a.Missed == 0 }), ""
	if worst := slices.MaxFunc(printed, func(a, b attempt) int { return cmp.Compare(a.Missed, b.Missed) }); worst.Missed > 0 {
		miss = fmt.Sprintf("%g (%v)", worst.Missed, worst.situation)
	}
	return table([][]string{{"printed ranges", "held", "mean width", "worst miss"}, {
		fmt.Sprint(len(printed)), fmt.Sprint(len(held)), fmt.Sprintf("%.0f", printed.mean(func(a attempt) float64 { return a.Range[1] - a.Range[0] })), miss,
	}})
}

// runTables are all tables of a tier of runs.
func (all attempts) runTables() string {
	return strings.Join(slices.DeleteFunc([]string{all.runTable(), all.regrets(), all.ranges()}, func(text string) bool { return text == "" }), "\n")
}

// runTable has a row for each situation, with those that were kept apart at the end.
func (all attempts) runTable() string {
	rows := [][]string{{"situation", "teacher", "ms", "score", "its seeds", "worst class", "printed range", "best simpler way", "lead", "lead over PyTorch"}}
	for _, apart := range []bool{false, true} {
		for i, row := range all.where(func(a attempt) bool { return a.Apart == apart }).rows() {
			if i == 0 && apart {
				rows = append(rows, append([]string{"**kept apart**"}, make([]string, len(rows[0])-1)...))
			}
			rows = append(rows, row.cells())
		}
	}
	return table(rows)
}

func (all attempts) cells() []string {
	own := all.by(byDefault).newest()
	score, seeds, worst, printed, rival := own.marked(), "", "", "", ""
	if scores := own.scores(); len(own) > 1 {
		seeds = tenths(slices.Min(scores)) + " to " + tenths(slices.Max(scores))
	}
	if own[0].Task == "" {
		worst = fmt.Sprintf("%.0f", own.mean(func(a attempt) float64 { return a.Worst }))
	}
	if lost := all.lost(); lost >= 0.5 {
		worst += fmt.Sprintf("; an old one loses %.0f", lost)
	}
	if a := slices.MaxFunc(own, func(a, b attempt) int { return cmp.Compare(a.Missed, b.Missed) }); a.Range != nil {
		if printed = fmt.Sprintf("%g to %g", a.Range[0], a.Range[1]); a.Missed > 0 {
			printed += fmt.Sprintf(", **missed by %g**", a.Missed)
		}
	}
	if best := all.rival(); best != nil {
		rival = tenths(best.score()) + ", " + best[0].Way
	}
	return []string{
		own[0].String(), teacherName(own[0].Teacher), figure("%.0f", own.milliseconds()), score, seeds, worst, printed, rival, all.lead().String(),
		own.fresh().ahead(all.by(inPyTorch).fresh()).String(),
	}
}

// gains compares the attempts of a trial with the recorded ones. The last row has the mean of the situations, whose margin is much the narrowest.
func (all attempts) gains(recorded attempts) string {
	rows := [][]string{{"situation", "recorded", "trial", "gain"}}
	var gains []difference
	for _, row := range all.rows() {
		old := recorded.where(func(a attempt) bool { return a.situation == row[0].situation })
		if gain := row.minus(old); len(gain) > 0 {
			gains, rows = append(gains, gain), append(rows, []string{row[0].String(), tenths(old.score()), tenths(row.score()), gain.String()})
		}
	}
	if gains == nil {
		return "No situation of the trial has a recorded default with its seeds; measure that first.\n"
	}
	return table(append(rows, []string{"**mean**", "", "", describe(gains...)}))
}

// lost is the most points by which an update leaves a class under both the old student and every other way.
func (all attempts) lost() (most float64) {
	ways := all.where(func(a attempt) bool { return a.Way != byDefault }).split(func(a attempt) string { return a.Way })
	for class := range all.by(byDefault)[0].Recalls {
		recall := func(way attempts) float64 { return way.mean(func(a attempt) float64 { return a.Recalls[class] }) }
		if len(ways) > 0 {
			most = max(most, recall(slices.MinFunc(ways, func(a, b attempts) int { return cmp.Compare(recall(a), recall(b)) }))-recall(all.by(byDefault)))
		}
	}
	return most
}

// headTable has the mean of each way for each kind of situation.
func (all attempts) headTable() string {
	return all.compare("head", func(a attempt) string { return strings.TrimPrefix(a.Kind, headKind) })
}

// compare has a column for each way of a head, and a row for the attempts with each key.
func (all attempts) compare(title string, key func(attempt) string) string {
	ways := []string{labelsOnly, withoutTerm, withTIM, withJoint, laggingPrior, uniformPrior, byDefault}
	rows := [][]string{slices.Concat([]string{title}, ways, []string{"its worst class"})}
	for _, part := range all.split(key) {
		cells := []string{key(part[0])}
		for _, way := range ways {
			if cells = append(cells, ""); len(part.by(way)) > 0 {
				cells[len(cells)-1] = tenths(part.by(way).score())
			}
		}
		rows = append(rows, append(cells, fmt.Sprintf("%.0f", part.by(byDefault).mean(func(a attempt) float64 { return a.Worst }))))
	}
	return table(rows)
}
