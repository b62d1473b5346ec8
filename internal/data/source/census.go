package source

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
)

// Census says how many images each class has: the first and the last few of many.
func Census(classes []string, counts []int, unlabelled int) string {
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
	const first, last = 6, 3
	var listed []string
	for i, n := range counts {
		switch {
		case i < first || i >= len(counts)-last || len(counts) == first+last+1:
			listed = append(listed, fmt.Sprintf("%.60s (%d)", plain.Text(names[i]), n))
		case i == first:
			listed = append(listed, "...")
		}
	}
	return strings.Join(listed, ", ")
}

func without(unlabelled int) string {
	if unlabelled == 0 {
		return ""
	}
	return fmt.Sprintf(", and %d without a label", unlabelled)
}

// TargetCensus summarises the images' targets: how many have each tag, or the range of the numbers.
func TargetCensus(task string, tags, targets []string) string {
	labelled := slices.DeleteFunc(slices.Clone(targets), func(t string) bool { return t == "" })
	text := "labels for the task " + plain.Text(task)
	switch {
	case len(labelled) == 0:
		return Census(nil, nil, len(targets))
	case task == target.Tags:
		text = tagCensus(tags, labelled)
	case task == target.Number:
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
	counts, number := make([]int, len(tags)), numbers(tags)
	for encoded, n := range images {
		t, _ := target.DecodeTags(encoded) // training reports a damaged one
		for _, tag := range t.Yes {
			if i, ok := number[ClassName(tag)]; ok {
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
