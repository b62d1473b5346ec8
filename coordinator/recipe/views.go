package recipe

import (
	"cmp"
	"fmt"
	"slices"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/job"
	"pupil/internal/data/matters"
)

func (r *Recipe) writeViews() {
	w, f := r.request, &r.file
	if w.live {
		f.keys = append(f.keys, w.policy)
	}
	if crops := w.traits().Croppable; !crops && w.squashes {
		f.set("views.whole", true, "resize the images instead of cropping them, since any part may count")
	} else if crops && w.Pictures.Long {
		f.set("views.whole", true, "the images are far from square, so resize them instead of cropping")
	} else if crops && w.Pictures.Whole {
		f.set("views.whole", true, "resize the images instead of cropping them, so that their edges count")
	}
	if w.Pictures.Background != "" {
		f.set("views.background", w.Pictures.Background, "colour behind transparent areas")
	}
	if w.Pictures.Levels != [2]float64{} {
		f.set("views.levels", w.Pictures.Levels, "the values mapped to black and white in images with more than 8 bits")
	}
	view := "views.student."
	if w.live {
		view = "views.teacher."
	}
	w.writeViews(r, view)
	r.writeNormalisation("student", w.Start, "the normalisation that the initial weights were trained with")
	if w.Teacher != nil && !w.Teacher.file() {
		r.writeNormalisation("teacher", w.Teacher, "")
	}
}

// measured reports whether the images' exact values may be what the labels are about.
func (p Pictures) measured() bool { return p.Levels != [2]float64{} || p.Faint != [2]float64{} }

func (r *Recipe) writePooledViews(view string) {
	w, f := r.request, &r.file
	if !w.traits().Croppable {
		r.writeFlipAndJitter(view)
		return
	}
	least, light := 0.25, 0.4
	if w.fineTuned { // which has few epochs, and one answer for all views of an image
		least, light = 0.5, 0.2
	}
	if r.rung.views > 0 {
		r.writeStoredViews()
		least = intent.MildestCrop
	}
	if r.rung.size <= small || w.Pictures.Matters&intent.Uncropped == matters.Size { // a part of a small image, made larger, would be blurred
		f.set(view+"shift", 0.0625, "small random shifts")
	} else {
		f.set(view+"crop.scale", [2]float64{least, 1}, "random crops")
		f.set(view+"crop.ratio", [2]float64{0.75, 1.33}, "")
	}
	f.set(view+"flip", 0.5, "probability of a horizontal flip; use 0 if left and right matter")
	if !w.Pictures.measured() && (r.rung.size > small || w.Pictures.Train < many) { // of many small images the colours vary enough: more only slows the learning down
		f.set(view+"brightness", light, "random changes of brightness")
		f.set(view+"contrast", light, "")
		if w.Pictures.Channels == 3 && !w.fineTuned {
			f.set(view+"saturation", 0.4, "")
			f.set(view+"hue", 0.05, "slight colour changes; use 0 if the exact colour matters")
		}
	}
}

// writeNormalisation sets that of a view whose network has these weights (nil: random ones), with a reason for keeping theirs ("": that needs no key).
func (r *Recipe) writeNormalisation(view string, m *Model, why string) {
	p := r.request.Pictures
	set := func(mean, std []float64, why string) {
		r.file.set("views."+view+".normalize.mean", mean, why)
		r.file.set("views."+view+".normalize.std", std, "")
	}
	known, inherits := m != nil && len(m.Mean) > 0, m == nil && p.Faint == [2]float64{} && r.request.Teacher != nil && len(r.request.Teacher.Mean) > 0
	const usual = 0.15 // a deviation below this was made for faint images already
	switch low, width := p.Faint[0], p.Faint[1]-p.Faint[0]; {
	case known && width > 0 && slices.Min(m.Std) > usual:
		var mean, std []float64
		for c := range m.Mean {
			mean, std = append(mean, short(low+width*m.Mean[c])), append(std, short(width*m.Std[c]))
		}
		set(mean, std, "the initial weights' normalisation, scaled to the narrow range of your images")
	case known && why != "":
		set(m.Mean, m.Std, why)
	case !known && !inherits && p.Std > 0:
		channels := p.Channels
		if m != nil {
			channels = cmp.Or(m.Channels, 3)
		}
		set(slices.Repeat([]float64{short(p.Mean)}, channels), slices.Repeat([]float64{short(p.Std)}, channels), "computed from your images")
	}
}

// writeStoredViews gives the teacher its views, of which the student's are parts.
func (r *Recipe) writeStoredViews() {
	f := &r.file
	why := "so many; more of them teach more, and take the teacher longer"
	if r.rung.views > measuredViews {
		why += fmt.Sprintf("; the gain from more than %d is extrapolated", measuredViews)
	}
	f.set("views.stored", true, "the teacher's features of several views of each image are stored")
	f.set("views.repeat", r.rung.views, why)
	f.set("views.mix", 0.5, "every second one is a blend of two images")
	f.set("views.policy", job.PolicyNested, "the student sees a part of the teacher's view, with further changes")
	f.set("views.teacher.crop.scale", [2]float64{0.25, 1}, "random crops, which the student sees too")
	f.set("views.teacher.crop.ratio", [2]float64{0.6, 1.66}, "")
	f.set("views.teacher.flip", 0.5, "the student sees these flips too; use 0 if left and right matter")
}
