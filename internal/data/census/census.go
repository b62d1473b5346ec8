// Package census says in a line how many images have each label.
package census

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

// Classes says how many images each class has: the first and the last few of many.
func Classes(classes []string, counts []int, unlabelled int) string {
	total := unlabelled
	for _, n := range counts {
		total += n
	}
	if len(counts) == 0 {
		return plural.Count(total, "image") + " without labels"
	}
	return fmt.Sprintf("%s in %s: %s%s", plural.Count(total, "image"), plural.Count(len(counts), "class"), listCounts(classes, counts), without(unlabelled))
}

func listCounts(names []string, counts []int) string {
	return listed(names[:len(counts)], func(i int) string { return strconv.Itoa(counts[i]) })
}

// listed gives the first and the last few names, each with its amount.
func listed(names []string, amount func(i int) string) string {
	const first, last = 6, 3
	var items []string
	for i, name := range names {
		switch {
		case i < first || i >= len(names)-last || len(names) == first+last+1:
			items = append(items, fmt.Sprintf("%.60s (%s)", plain.Text(name), amount(i)))
		case i == first:
			items = append(items, "...")
		}
	}
	return strings.Join(items, ", ")
}

func without(unlabelled int) string {
	if unlabelled == 0 {
		return ""
	}
	return fmt.Sprintf(", and %d without a label", unlabelled)
}

// Targets summarises the images' targets: how many have each tag, the range of the numbers, or how much there is of each class.
func Targets(task string, tags, targets []string) string {
	labelled := slices.DeleteFunc(slices.Clone(targets), func(t string) bool { return t == "" })
	text := "labels for the task " + plain.Text(task)
	switch kind := target.KindOf(task); {
	case len(labelled) == 0:
		return Classes(nil, nil, len(targets))
	case kind.MultiLabel:
		text = tagCensus(tags, labelled)
	case kind.Located:
		text = denseCensus(kind, tags, labelled)
	case kind.Numeric:
		values := make([]float64, len(labelled))
		for i, t := range labelled {
			values[i], _ = target.DecodeNumber(t) // training reports a damaged one
		}
		slices.Sort(values)
		n := len(values)
		text = fmt.Sprintf("numbers from %.7g to %.7g, median %.7g", values[0], values[n-1], (values[(n-1)/2]+values[n/2])/2)
	}
	return fmt.Sprintf("%s with %s%s", plural.Count(len(targets), "image"), text, without(len(targets)-len(labelled)))
}

// CountTags counts the images that have each tag, those that have none, and those with tags that are unknown.
func CountTags(tags, targets []string) (counts []int, none, open int) {
	images := map[string]int{}
	for _, t := range targets {
		images[t]++
	}
	delete(images, "")
	counts, number := make([]int, len(tags)), spelling.Labels(tags)
	for encoded, n := range images {
		t, _ := target.DecodeTags(encoded) // training reports a damaged one
		for _, tag := range t.Yes {
			if i, ok := number[spelling.Class(tag)]; ok {
				counts[i] += n
			}
		}
		if len(t.Unknown) > 0 {
			open += n
		} else if len(t.Yes) == 0 {
			none += n
		}
	}
	return counts, none, open
}

func tagCensus(tags, targets []string) string {
	counts, none, open := CountTags(tags, targets)
	text := plural.Count(len(tags), "tag") + ": " + listCounts(tags, counts)
	if none > 0 {
		text += fmt.Sprintf(", %d with no tag", none)
	}
	if open > 0 {
		text += fmt.Sprintf(", %d with unknown tags", open)
	}
	return text
}

// denseCensus gives each class's objects, or its share of an average mask.
func denseCensus(kind target.Kind, classes, targets []string) string {
	sums, empty, total, crowds := map[string]float64{}, 0, 0, 0
	for _, label := range targets {
		amounts, all := target.Amounts(label), 0
		if !kind.PerPixel && strings.Contains(label, `"crowd"`) {
			o, _ := target.DecodeObjects(label) // training reports a damaged one
			for _, b := range o.Boxes {
				if b.Crowd {
					amounts[b.Class]--
					crowds++
				}
			}
		}
		for _, n := range amounts {
			all += n
		}
		for class, n := range amounts {
			if kind.PerPixel {
				sums[class] += 100 * float64(n) / float64(all*len(targets))
			} else {
				sums[class] += float64(n)
			}
		}
		if total += all; len(amounts) == 0 {
			empty++
		}
	}
	if kind.PerPixel {
		share := func(class string) string { return fmt.Sprintf("%.*f%%", digits(sums[class]), sums[class]) }
		text := fmt.Sprintf("masks of %s: %s", plural.Count(len(classes), "class"), listed(classes, func(i int) string { return share(classes[i]) }))
		if sums[""] > 0 {
			text += ", " + share("") + " unknown"
		}
		return text
	}
	text := fmt.Sprintf("%s of %s", plural.Count(total, "box"), plural.Count(len(classes), "class"))
	if len(classes) > 0 {
		text += ": " + listed(classes, func(i int) string { return fmt.Sprintf("%.0f", sums[classes[i]]) })
	}
	if crowds > 0 {
		text += ", " + plural.Count(crowds, "crowd")
	}
	if empty > 0 {
		text += fmt.Sprintf(", %d with no object", empty)
	}
	return text
}

// digits is how many decimals a percentage needs in order not to look like 0.
func digits(percent float64) int {
	if percent == 0 || percent >= 10 {
		return 0
	}
	return max(1, int(math.Ceil(-math.Log10(percent))))
}
