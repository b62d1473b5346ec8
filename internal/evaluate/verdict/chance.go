package verdict

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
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
	s := f.Spec
	out := append([]string{"Preview what the network sees; if you cannot distinguish the classes there, neither can it: " + wire.ViewsCommand}, hidden(s)...)
	add := func(when bool, text string) {
		if when {
			out = append(out, text)
		}
	}
	add(s.Views.Background == "", "If drawings on a transparent background vanish, put them on white, or light ones on black: --set views.background=white")
	add(s.Views.Levels == [2]float64{}, "If 16-bit images look black or flat, set the range of their values: --set 'views.levels=[0, 4095]'")
	add(true, "If the classes differ only in other pages or channels of a TIFF, or in tiny details, save that part as grey or RGB images.")
	add(true, "If the images look right, look for wrong labels with pupil check.")
	return out
}

// hidden says how to turn off each of the job's augmentations, in case it hides what tells the classes apart.
func hidden(s *job.Spec) (out []string) {
	views := map[string]job.View{"student": s.Views.Student}
	if seesTeachers(s) {
		delete(views, "student")
	}
	if s.Teacher != nil && (s.Views.Stored || !s.Looks()) {
		views["teacher"] = s.Views.Teacher
	}
	var flips, crops, colours string
	for _, name := range slices.Sorted(maps.Keys(views)) {
		v := views[name]
		off := func(flags *string, on bool, key, value string) {
			if on {
				*flags += " --set " + system.Quote("views."+name+"."+key+"="+value)
			}
		}
		off(&flips, v.Flip > 0, "flip", "0")
		off(&crops, v.Warp > 0, "warp", "0")
		off(&crops, v.Crop.Scale[0] > 0 && v.Crop.Scale[0] < 1, "crop", "{}")
		off(&colours, v.Brightness > 0, "brightness", "0")
		off(&colours, v.Contrast > 0, "contrast", "0")
		off(&colours, v.Saturation > 0, "saturation", "0")
		off(&colours, v.Hue > 0, "hue", "0")
	}
	if crops != "" && s.Student.TrainSize > 0 {
		crops += " --set student.train_size=0"
	}
	add := func(flags, text, matters string) {
		if flags != "" {
			out = append(out, fmt.Sprintf("%s with --matters %s, or in this job:%s", text, matters, flags))
		}
	}
	add(flips, "If left and right matter, turn off flips", "orientation")
	add(crops, "If size or the images' edges matter, turn off crops", "size,edges")
	add(colours, "If the exact colour matters, turn off its changes", "colour")
	if !s.Views.Whole {
		out = append(out, "If the ends of wide or tall images are cropped, resize them instead: --set views.whole=true")
	}
	return out
}
