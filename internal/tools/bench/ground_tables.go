package main

import (
	"cmp"
	"fmt"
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

func (all attempts) runs() attempts {
	return all.where(func(a attempt) bool { return !strings.HasPrefix(a.Kind, headKind) })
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

// rival returns the attempts of the best simpler way in a row, or nil if it has none.
func (all attempts) rival() attempts {
	simpler := all.where(func(a attempt) bool {
		return !slices.Contains([]string{byDefault, withTIM, laggingPrior, uniformPrior, withJoint}, a.Way)
	})
	if len(simpler) == 0 {
		return nil
	}
	return slices.MaxFunc(simpler.split(func(a attempt) string { return a.Way }), func(a, b attempts) int { return cmp.Compare(a.score(), b.score()) })
}

// regret is by how many points the default of a row is behind its rival. Being ahead makes up for nothing.
func (all attempts) regret() float64 { return max(0, all.rival().score()-all.by(byDefault).score()) }

// regrets sums up the rows that have a rival, separately for those that were kept apart.
func (all attempts) regrets() string {
	rows := [][]string{{"situations", "number", "mean regret", "over 2 points", "highest regret"}}
	for _, apart := range []bool{false, true} {
		rivalled := slices.DeleteFunc(all.rows(), func(row attempts) bool { return row[0].Apart != apart || row.rival() == nil })
		if len(rivalled) == 0 {
			continue
		}
		var regrets []float64
		over := 0
		for _, row := range rivalled {
			if regrets = append(regrets, row.regret()); row.regret() > 2 {
				over++
			}
		}
		worst := rivalled[slices.Index(regrets, slices.Max(regrets))]
		rows = append(rows, []string{
			map[bool]string{false: "used for tuning", true: "kept apart"}[apart], fmt.Sprint(len(regrets)), fmt.Sprintf("%.2f", mean(regrets)), fmt.Sprint(over),
			fmt.Sprintf("%.1f (%v)", worst.regret(), worst[0].situation),
		})
	}
	return table(rows)
}

// ranges says how often the ranges that the default has printed have held.
func (all attempts) ranges() string {
	printed := all.by(byDefault).where(func(a attempt) bool { return a.Range != nil })
	held := printed.where(func(a attempt) bool { return a.Missed == 0 })
	worst := slices.MaxFunc(printed, func(a, b attempt) int { return cmp.Compare(a.Missed, b.Missed) })
	return table([][]string{{"printed ranges", "held", "mean width", "worst miss"}, {
		fmt.Sprint(len(printed)), fmt.Sprint(len(held)), fmt.Sprintf("%.0f", printed.mean(func(a attempt) float64 { return a.Range[1] - a.Range[0] })),
		fmt.Sprintf("%g (%v)", worst.Missed, worst.situation),
	}})
}

// runTable has a row for each situation, with those that were kept apart at the end.
func (all attempts) runTable() string {
	rows := [][]string{{"situation", "teacher", "score", "worst class", "printed range", "best simpler way", "regret"}}
	for _, apart := range []bool{false, true} {
		for i, row := range all.where(func(a attempt) bool { return a.Apart == apart }).rows() {
			if i == 0 && apart {
				rows = append(rows, []string{"**kept apart**", "", "", "", "", "", ""})
			}
			rows = append(rows, row.cells())
		}
	}
	return table(rows)
}

func (all attempts) cells() []string {
	own := all.by(byDefault)
	cells := []string{own[0].String(), teacherName(own[0].Teacher), tenths(own.score()), "", "", "", ""}
	if len(own) > 1 {
		cells[2] += fmt.Sprintf(" (%d seeds)", len(own))
	}
	if own[0].Recipe == outdated {
		cells[2] += earlier
	}
	if own[0].Task == "" {
		cells[3] = fmt.Sprintf("%.0f", own.mean(func(a attempt) float64 { return a.Worst }))
	}
	if lost := all.lost(); lost > 0 {
		cells[3] += fmt.Sprintf("; an old one loses %.0f", lost)
	}
	if r := own[0].Range; r != nil {
		if cells[4] = fmt.Sprintf("%g to %g", r[0], r[1]); own[0].Missed > 0 {
			cells[4] += fmt.Sprintf(", **missed by %g**", own[0].Missed)
		}
	}
	if rival := all.rival(); rival != nil {
		cells[5], cells[6] = tenths(rival.score())+", "+rival[0].Way, tenths(all.regret())
	}
	return cells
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
