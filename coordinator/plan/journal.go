package plan

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/framename"
	"pupil/internal/data/source"
	"pupil/internal/task"
)

// journal tells the user what planning finds, and keeps what the Result repeats.
type journal struct {
	notice  func(text string) // for what the user should know
	explain func(text string) // for why something was chosen, which asks nothing of the user

	warnings []string
	fallback string
	missing  []string // as in Result
	leftOut  []LeftOut
}

func newJournal(c Config) *journal {
	j := &journal{notice: c.Notice, explain: c.Detail, warnings: []string{}, leftOut: []LeftOut{}}
	if j.explain == nil {
		j.explain = j.notice
	}
	return j
}

// warn reports something that the user may want to look into, once.
func (j *journal) warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if slices.Contains(j.warnings, text) {
		return
	}
	j.warnings = append(j.warnings, text)
	j.notice("warning: " + text)
}

// fallBack warns that the job has to do without a default model. Each such warning is repeated after the run.
func (j *journal) fallBack(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(j.warnings, text) {
		j.fallback = strings.TrimPrefix(j.fallback+"\n"+text, "\n")
		j.warn("%s", text)
	}
}

func (j *journal) leaveOut(image, reason string) {
	j.leftOut = append(j.leftOut, LeftOut{image, reason})
}

// some lists the first of many names.
func some(names []string) string { return task.Some(names, 8) }

// areThere is the subject of a sentence about some images.
func areThere(images int) string {
	return plural.Count(images, "image") + plural.Word(images, " appears", " appear")
}

// warnOtherFiles warns of files that are no images.
func (j *journal) warnOtherFiles(s *dataset.Source) {
	for _, text := range source.Unread(s.Others) {
		j.warn("%s", text)
	}
}

// reportDuplicates reports images that appear several times, and names those whose labels differ.
func (j *journal) reportDuplicates(all []dataset.Twins) {
	const most = 5 // that are named
	conflicts := slices.DeleteFunc(slices.Clone(all), func(t dataset.Twins) bool { return !t.Torn })
	if len(all) > len(conflicts) {
		j.explain(fmt.Sprintf("%s more than once; copies are kept in the same split", areThere(len(all)-len(conflicts))))
	}
	for _, t := range conflicts[:min(most, len(conflicts))] {
		j.warn("the same image appears with different labels: %s", strings.Join(t.Origins, " and "))
	}
	if len(conflicts) > most {
		j.warn("%s with different labels too", areThere(len(conflicts)-most))
	}
}

// reportNearDuplicates reports images that only look like others.
func (j *journal) reportNearDuplicates(survey *dataset.Survey) {
	if survey.Copies > 0 {
		j.explain(fmt.Sprintf("%s again in another size or quality; these copies are kept in the same split", areThere(survey.Copies)))
	}
	if len(survey.Scenes) > 0 {
		j.warn("most images in %s look almost the same, like frames of one series, so expect lower accuracy on other images; "+
			"take some in other places and at other times, and put them in a test folder next to train", strings.Join(survey.Scenes, ", "))
	}
}

// compareClasses reports classes that only one of two splits has.
func (j *journal) compareClasses(split string, train, other []string) {
	if missing := subset.Without(other, train); missing != nil {
		j.warn("%s has classes that are not in train and can never be predicted: %s", split, some(missing))
	}
	if missing := subset.Without(train, other); missing != nil && len(other) > 0 {
		j.warn("%s has no images of %s", split, some(missing))
	}
}

// warnFewClips warns of classes whose many images are only the frames of one or two clips.
func (j *journal) warnFewClips(s *dataset.Source) {
	const fewest, listed = 3, 5 // clips, so that one can be held out; classes
	files := map[int]int{}
	for i, anchor := range framename.Anchors(len(s.Images), func(i int) (string, int) { return s.Images[i].Name, s.Images[i].Label }) {
		if i == anchor {
			files[s.Images[i].Label]++
		}
	}
	var classes []string
	for label, images := range byClass(s) {
		if files[label] < min(fewest, images) {
			classes = append(classes, s.Classes[label])
		}
	}
	if len(classes) > 0 {
		j.warn("there are fewer than %d clips of %s, so an accuracy measured on them says little about new ones; film more, in other places",
			fewest, task.Some(classes, listed))
	}
}

// byClass counts the images of each class.
func byClass(s *dataset.Source) []int {
	counts := make([]int, len(s.Classes))
	for _, image := range s.Images {
		if image.Label >= 0 {
			counts[image.Label]++
		}
	}
	return counts
}
