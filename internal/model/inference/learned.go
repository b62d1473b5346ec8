package inference

import (
	"pupil/internal/base/plural"
	"pupil/internal/model"
)

// SayExcluded says which labelled images a score of so many others leaves out, and how to get a score if there is none. The memory may be nil.
func SayExcluded(say func(string), memory *model.Memory, x model.Excluded, scored int) {
	if n := x.Learned; n > 0 && scored > 0 {
		say("left out of the score: " + plural.Count(n, "image") + " that the model has learned, or copies of such")
	} else if n > 0 {
		say("there is no score, because the model has learned " + plural.Count(n, "image") + " of these, or their originals; to measure it, label new ones")
	}
	if n := x.Grouped; n > 0 {
		say("left out of the score: " + plural.Count(n, "image") + " of groups that the model has learned; pupil eval --groups none keeps them")
	}
	if n := x.Predicted; n > 0 {
		say("left out of the score: " + plural.Count(n, "image") + " with predicted labels; if you have checked them all, pass --assume checked")
	}
	if scored > 0 && memory != nil && memory.Incomplete {
		say("note: the student has no full record of the images that it has learned; if some are among these, the score is too high")
	}
}
