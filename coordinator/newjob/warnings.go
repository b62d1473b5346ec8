package newjob

import (
	"fmt"
	"slices"
	"strings"

	"pupil/storage/dataset"
)

// warn reports something that the user may want to look into, once.
func (m *maker) warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if slices.Contains(m.result.Warnings, text) {
		return
	}
	m.result.Warnings = append(m.result.Warnings, text)
	m.Notice("warning: " + text)
}

// warnOtherFiles warns of files that are no images.
func (m *maker) warnOtherFiles(s *dataset.Source) {
	for _, text := range s.Unread() {
		m.warn("%s", text)
	}
}

// reportDuplicates reports images that are there several times, those under different classes by name.
func (m *maker) reportDuplicates(all []dataset.Twins) {
	const most = 5 // that are named
	conflicts := slices.DeleteFunc(slices.Clone(all), func(t dataset.Twins) bool { return !t.Torn })
	if len(all) > len(conflicts) {
		m.explain(fmt.Sprintf("%s more than once; copies are kept in the same split", areThere(len(all)-len(conflicts))))
	}
	for _, t := range conflicts[:min(most, len(conflicts))] {
		m.warn("the same image appears in different classes: %s", strings.Join(t.Origins, " and "))
	}
	if len(conflicts) > most {
		m.warn("%s in different classes too", areThere(len(conflicts)-most))
	}
}

// reportNearDuplicates reports images that only look like others.
func (m *maker) reportNearDuplicates(survey *dataset.Survey) {
	if survey.Copies > 0 {
		m.explain(fmt.Sprintf("%s again in another size or quality; these copies are kept in the same split", areThere(survey.Copies)))
	}
	if len(survey.Scenes) > 0 {
		m.warn("most images in %s look almost the same, like frames of one series, so expect lower accuracy on other images; "+
			"take some in other places and at other times, and put them in a test folder next to train", strings.Join(survey.Scenes, ", "))
	}
}

func areThere(images int) string {
	if images == 1 {
		return "1 image appears"
	}
	return fmt.Sprintf("%d images appear", images)
}

// compareClasses reports classes that only one of two splits has.
func (m *maker) compareClasses(split string, train, other []string) {
	without := func(a, b []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(a), func(name string) bool { return slices.Contains(b, name) }), ", ")
	}
	if missing := without(other, train); missing != "" {
		m.warn("%s has classes that are not in train and can never be predicted: %s", split, missing)
	}
	if missing := without(train, other); missing != "" && len(other) > 0 {
		m.warn("%s has no images of %s", split, missing)
	}
}

// explain says why something was chosen. Unlike a notice, it asks nothing of the user.
func (m *maker) explain(text string) {
	if m.Detail == nil {
		m.Notice(text)
	} else {
		m.Detail(text)
	}
}
