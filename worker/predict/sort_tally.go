package predict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/classname"
	"pupil/internal/learn/confidence"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/worker/predict/filing"
)

// The most that a line of the summary names.
const (
	listedFiles  = 3
	listedLabels = 20
)

// usuallyNovel is the share of held-out images that are taken for none of the classes.
const usuallyNovel = 0.05

// sortTally counts what a sorter has done.
type sortTally struct {
	files     int
	labels    map[string]int
	evidence  string // for the least confidence
	whyUnsure string // follows the count of unsure answers

	outcomes map[filing.Outcome]int
	renamed  []string
	differ   []string

	tagged, retagged int // by the sorter, and by hand
	unusable         []error
}

func (t *sortTally) answer(keywords []string) {
	t.files++
	for _, keyword := range keywords {
		t.labels[keyword]++
	}
}

func (t *sortTally) filed(r filing.Result) {
	t.outcomes[r.Outcome]++
	if t.differ = append(t.differ, r.Differ...); r.Renamed {
		t.renamed = append(t.renamed, r.Paths[0])
	}
}

func (t *sortTally) lines(s *sorter) (lines inference.Remarks) {
	var labels, apart, outcomes inference.Remarks
	frequent := func(a, b string) int { return cmp.Or(cmp.Compare(t.labels[b], t.labels[a]), cmp.Compare(a, b)) }
	for _, label := range slices.DeleteFunc(slices.SortedFunc(maps.Keys(t.labels), frequent), classname.Apart) {
		labels = append(labels, fmt.Sprintf("%s (%d)", label, t.labels[label]))
	}
	unsure, none, nothing := t.labels[classname.Unsure], t.labels[classname.None], t.labels[classname.Nothing]
	sure := t.files - unsure - none - nothing
	apart.Add(t.files, "sure of %d of %s (%.0f%%)", sure, plural.Count(t.files, "file"), 100*float64(sure)/float64(t.files))
	apart.Add(unsure, "%d unsure%s", unsure, t.whyUnsure)
	apart.Add(none, "%d none of these", none)
	apart.Add(nothing, "%d with nothing found", nothing)
	lines.Add(len(labels), "found: %s", task.Some(labels, listedLabels))
	lines.Add(len(apart), "%s", strings.Join(apart, "; "))
	lines.Add(len(t.evidence), "%s", t.evidence)
	if low, _ := confidence.Interval(float64(none)/float64(t.files), t.files); s.MinPrecision != nil && low > usuallyNovel {
		lines = append(lines, "warning: unusually many of these images are unlike the training images, so the precision may be much lower; "+
			"label a random sample for pupil calibrate")
	}

	for outcome, text := range []string{
		filing.Linked: "hard-linked", filing.Copied: "copied", filing.Present: "already there", filing.Resorted: "moved to a new answer",
		filing.Outdated: "left under an earlier answer (--resort moves them)", filing.Corrected: "left as you moved or edited them",
	} {
		n := t.outcomes[filing.Outcome(outcome)]
		outcomes.Add(n, "%d %s", n, text)
	}
	lines.Add(len(outcomes), "%s: %s", s.Folder, strings.Join(outcomes, ", "))
	lines.Add(len(t.renamed), "numbered, because the name was taken: %s", task.Some(t.renamed, listedFiles))
	lines.Add(len(t.differ), "not copied, because another version is there: %s", task.Some(t.differ, listedFiles))

	lines.Add(t.tagged, "keywords are in the XMP sidecars of %s; digiKam needs \"Read from sidecar files\", and Lightroom reads them only for raw files", plural.Count(t.tagged, "file"))
	lines.Add(t.retagged, "kept the keywords that you corrected for %s", plural.Count(t.retagged, "file"))
	for _, err := range t.unusable {
		lines = append(lines, err.Error())
	}
	return lines
}
