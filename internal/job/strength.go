package job

import (
	"slices"
	"strings"

	"pupil/internal/base/random/elementary"
)

// Limits on derived operations. They keep each value within the bounds of its key.
const (
	minCrop            = 0.01
	minRatio, maxRatio = 0.01, 100
	maxRotation        = 180
	maxBrightness      = 100 // and contrast and saturation
	maxHue             = 0.5
	maxWarp            = 0.45
	maxShift           = 0.5
)

// derive fills in the student's unset operations from the teacher's, scaled by views.strength. A strength of 1 copies them exactly. The results
// are the same on every processor.
func (d *decoder) derive(v *Views) {
	t, s, strength := v.Teacher, &v.Student, v.Strength
	for _, x := range []struct {
		key string
		set func()
	}{
		{"crop.scale", func() { s.Crop.Scale = strongerCrop(t.Crop.Scale, strength) }},
		{"crop.ratio", func() { s.Crop.Ratio = strongerRatio(t.Crop.Ratio, strength) }},
		{"shift", func() { s.Shift = min(maxShift, strength*t.Shift) }},
		{"flip", func() { s.Flip = t.Flip }},
		{"warp", func() { s.Warp = min(maxWarp, strength*t.Warp) }},
		{"rotate", func() { s.Rotate = min(maxRotation, strength*t.Rotate) }},
		{"brightness", func() { s.Brightness = min(maxBrightness, strength*t.Brightness) }},
		{"contrast", func() { s.Contrast = min(maxBrightness, strength*t.Contrast) }},
		{"saturation", func() { s.Saturation = min(maxBrightness, strength*t.Saturation) }},
		{"hue", func() { s.Hue = min(maxHue, strength*t.Hue) }},
		{"degrade.tiny", func() { s.Degrade.Tiny = min(1, strength*t.Degrade.Tiny) }},
		{"degrade.grey", func() { s.Degrade.Grey = min(1, strength*t.Degrade.Grey) }},
		{"degrade.dark", func() { s.Degrade.Dark = min(1, strength*t.Degrade.Dark) }},
		{"degrade.mask", func() { s.Degrade.Mask = min(1, strength*t.Degrade.Mask) }},
		{"degrade.backdrop", func() { s.Degrade.Backdrop = min(1, strength*t.Degrade.Backdrop) }},
		{"occlude.probability", func() { s.Occlude.Probability = min(1, strength*t.Occlude.Probability) }},
		{"occlude.scale", func() {
			x := t.Occlude.Scale
			s.Occlude.Scale = [2]float64{min(1, strength*x[0]), min(1, strength*x[1])}
		}},
		{"occlude.ratio", func() { s.Occlude.Ratio = t.Occlude.Ratio }},
		{"occlude.value", func() { s.Occlude.Value = t.Occlude.Value }},
		{"normalize", func() { s.Normalize = t.Normalize.clone() }},
	} {
		if _, ok := d.written["views.student."+x.key]; !ok {
			x.set()
		}
	}
}

// strongerCrop removes strength times as much of the image as the smallest part of scale does: the low end becomes
// 1 - strength (1 - low), but not less than minCrop.
func strongerCrop(scale [2]float64, strength float64) [2]float64 {
	low := scale[0] - float64((1-scale[0])*(strength-1)) // exactly low for a strength of 1
	return [2]float64{min(scale[0], max(minCrop, low)), scale[1]}
}

// strongerRatio is ratio^strength.
func strongerRatio(ratio [2]float64, strength float64) [2]float64 {
	if strength == 1 {
		return ratio // exactly
	}
	low, high := ratioPower(ratio[0], strength), ratioPower(ratio[1], strength)
	return [2]float64{min(low, high), high}
}

// ratioPower returns x^p for x > 0, within the bounds of a ratio. math.Pow rounds differently on different processors.
func ratioPower(x, p float64) float64 {
	return min(max(elementary.Exp(p*elementary.Log(x)), minRatio), maxRatio)
}

func (n *Normalize) clone() *Normalize {
	if n == nil {
		return nil
	}
	return &Normalize{Mean: slices.Clone(n.Mean), Std: slices.Clone(n.Std)}
}

// derives reports whether views.strength has an effect.
func (s *Spec) derives() bool {
	return s.Teacher != nil && s.Views.Policy != PolicySame && s.Views.Strength >= 1
}

// weakerView returns the operations that are milder for the student than for the teacher. Ranges are compared by their extreme end first. With
// the nested policy only occlusion can be weaker, since the student inherits the teacher's other operations.
func (s *Spec) weakerView() []string {
	if s.Teacher == nil || s.Looks() || s.Views.Policy == PolicySame {
		return nil
	}
	nested := s.Views.Policy == PolicyNested
	t, u := s.Views.Teacher, s.Views.Student
	var names []string
	for _, x := range []struct {
		name   string
		weaker bool
	}{
		{"crop.scale", slices.Compare(u.Crop.Scale[:], t.Crop.Scale[:]) > 0},
		{"crop.ratio", float64(u.Crop.Ratio[1]*t.Crop.Ratio[0]) < float64(t.Crop.Ratio[1]*u.Crop.Ratio[0])},
		{"shift", u.Shift < t.Shift},
		{"warp", u.Warp < t.Warp},
		{"rotate", u.Rotate < t.Rotate},
		{"brightness", u.Brightness < t.Brightness},
		{"contrast", u.Contrast < t.Contrast},
		{"saturation", u.Saturation < t.Saturation},
		{"hue", u.Hue < t.Hue},
		{"occlude.probability", u.Occlude.Probability < t.Occlude.Probability},
		{"occlude.scale", min(t.Occlude.Probability, u.Occlude.Probability) > 0 &&
			slices.Compare(backwards(u.Occlude.Scale), backwards(t.Occlude.Scale)) < 0},
	} {
		if x.weaker && (!nested || strings.HasPrefix(x.name, "occlude.")) {
			names = append(names, x.name)
		}
	}
	return names
}

func backwards(x [2]float64) []float64 { return []float64{x[1], x[0]} }
