package verdict

import (
	"fmt"
	"math"

	"pupil/coordinator/wire"
)

// fewest is how many training images a class needs before more epochs can do more than teach them by heart.
const fewest = 10

// scarce says whether the classes have fewer than that on average.
func (f Figures) scarce() bool { return f.Trained < fewest*f.Classes }

// atChance says whether nothing shows that the classes can be distinguished: the student is no better than guessing or, where no image was held out,
// neither head of the cross-validation is.
func atChance(f Figures, v *wire.Verdict) bool {
	if c := f.Classifier.CrossValidated; f.Classifier.Accuracy == nil {
		return c != nil && f.Classes > 1 && compare(max(c.Teacher, c.Untrained), c.Labels, 1/float64(f.Classes), math.MaxInt) != better
	}
	return v.State == wire.StateFailed && v.Compared["guessing"] != better
}

// causes are the likely reasons for a student at chance, as far as the job leaves them possible. Each has its remedy.
func causes(f Figures) []string {
	s, view := f.Spec, "student"
	if seesTeachers(s) {
		view = "teacher"
	}
	out := []string{"Preview what the network sees; if you cannot distinguish the classes there, neither can it: " + wire.ViewsCommand}
	add := func(when bool, text string) {
		if when {
			out = append(out, text)
		}
	}
	mirrors := s.Views.Student.Flip > 0 || s.Teacher != nil && s.Views.Teacher.Flip > 0
	flags := fmt.Sprintf("--set views.%s.flip=0", view)
	if view == "student" && s.Teacher != nil && s.Views.Teacher.Flip > 0 {
		flags += " --set views.teacher.flip=0"
	}
	add(mirrors, "If left and right matter, turn off flips: "+flags)
	add(!s.Views.Whole, "If the ends of wide or tall images are cropped, resize them instead: --set views.whole=true")
	add(s.Views.Background == "", "If drawings on a transparent background vanish, put them on white, or light ones on black: --set views.background=white")
	add(s.Views.Levels == [2]float64{}, "If 16-bit images look black or flat, set the range of their values: --set 'views.levels=[0, 4095]'")
	add(true, "If the classes differ only in other pages or channels of a TIFF, or in tiny details, save that part as grey or RGB images.")
	add(true, "If the images look right, look for wrong labels with coordinator check.")
	return out
}
