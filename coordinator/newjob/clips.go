package newjob

import (
	"pupil/internal/data/video"
	"pupil/internal/task"
	"pupil/storage/dataset"
)

// warnFewClips warns of classes whose many images are only the frames of one or two clips.
func (m *maker) warnFewClips(s *dataset.Source) {
	const fewest, listed = 3, 5 // clips, so that one can be held out; classes
	files := map[int]int{}
	for i, anchor := range video.Anchors(len(s.Images), func(i int) (string, int) { return s.Images[i].Name, s.Images[i].Label }) {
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
		m.warn("there are fewer than %d clips of %s, so an accuracy measured on them says little about new ones; film more, in other places",
			fewest, task.Some(classes, listed))
	}
}
