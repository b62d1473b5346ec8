package augment

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/random/elementary"
)

// Policy says how a student's view depends on its teacher's.
type Policy string

const (
	// PolicyIndependent draws both views on their own.
	PolicyIndependent Policy = "independent"

	// PolicyNested cuts the student's view from the teacher's. Its crop is drawn inside the teacher's as if that,
	// stretched to a square, were the image: Crop.Scale is the share of the teacher's crop and Crop.Ratio is relative to
	// the teacher's ratio, so that a student without a crop sees the teacher's. It is flipped when one of the two flips
	// and not when both do, its shift and its angle are the sums of both, its brightness factor the product of both; values are
	// cut to [0, 1] once, after the product, and both turn about the centre of their own view. Its occlusion is its own,
	// and the teacher's does not appear in it.
	PolicyNested Policy = "nested"

	// PolicySame shows the student the teacher's view: the same crop, flip, angle, factor and occlusion, at the student's
	// size and with its normalisation. What the teacher's view hides has the same colour before normalisation, and at
	// another size its rectangle is scaled. The student's own operations are not used.
	PolicySame Policy = "same"
)

// Policies returns every policy.
func Policies() []Policy { return []Policy{PolicyIndependent, PolicyNested, PolicySame} }

// Views makes a teacher's and a student's view of the same image. It is immutable and safe for concurrent use.
type Views struct {
	teacher, student *Pipeline // teacher may be nil
	policy           Policy
	repeat           int        // epochs after which the teacher's views come back; 0: never
	copied           bool       // the student's view is the teacher's, bit for bit
	value            [3]float32 // the teacher's occlusion as the student sees it with PolicySame
}

// NewViews returns the views of two pipelines. Without a teacher, nil, there is only the student's view, and the policy
// must be PolicyIndependent; "" stands for it.
func NewViews(teacher, student *Pipeline, p Policy) (*Views, error) {
	if student == nil {
		return nil, errors.New("views: there is no student view")
	}
	v := &Views{teacher: teacher, student: student, policy: p}
	switch p {
	case "":
		v.policy = PolicyIndependent
	case PolicyIndependent, PolicyNested, PolicySame:
	default:
		return nil, fmt.Errorf("views: unknown policy %q; it must be one of %s", p, policyWords())
	}
	if teacher == nil {
		if v.policy != PolicyIndependent {
			return nil, fmt.Errorf("views: policy %q requires a teacher view; without a teacher, use %q", p, PolicyIndependent)
		}
		return v, nil
	}
	t, s := &teacher.config, &student.config
	v.copied = v.policy == PolicySame && t.Size == s.Size && t.Channels == s.Channels &&
		teacher.finish.sameNormalisation(student.finish)
	v.value = translate(teacher, student)
	return v, nil
}

func policyWords() string {
	var words []string
	for _, p := range Policies() {
		words = append(words, string(p))
	}
	return strings.Join(words, ", ")
}

// translate returns the colour of the teacher's occlusion in the student's normalisation and channels.
func translate(teacher, student *Pipeline) [3]float32 {
	t, s := &teacher.config, &student.config
	var raw [3]float64 // in [0, 1] for colours that an image can have
	for c := range raw {
		raw[c] = t.Occlude.Value
		if len(t.Mean) > 0 {
			k := c % t.Channels
			raw[c] = float64(raw[c]*t.Std[k]) + t.Mean[k]
		}
	}
	if t.Channels == 3 && s.Channels == 1 {
		raw[0] = float64(0.299*raw[0]) + float64(0.587*raw[1]) + float64(0.114*raw[2])
	}
	var value [3]float32
	for c := range s.Channels {
		if len(s.Mean) > 0 {
			raw[c] = (raw[c] - s.Mean[c]) / s.Std[c]
		}
		value[c] = float32(min(max(raw[c], -math.MaxFloat32), math.MaxFloat32))
	}
	return value
}

// Teacher returns the teacher's pipeline; nil: there is none.
func (v *Views) Teacher() *Pipeline { return v.teacher }

// Student returns the student's pipeline.
func (v *Views) Student() *Pipeline { return v.student }

// Repeat returns the same views, but that the teacher's come back after so many epochs; 0: never. What the student's own operations draw is new in each epoch.
func (v *Views) Repeat(epochs int) *Views {
	again := *v
	again.repeat = max(0, epochs)
	return &again
}

// TeacherEpoch is the epoch whose view the teacher sees in an epoch: an earlier one with the same view, or that epoch itself.
func (v *Views) TeacherEpoch(epoch int) int {
	if v.repeat > 0 {
		return epoch % v.repeat
	}
	return epoch
}

// Background is the colour to decode images over (DecodeOver): that of the student's pipeline.
func (v *Views) Background() [3]uint8 { return v.student.Background() }

// Apply writes both views of img that belong to the key, whose View does not count, to teacher and student, in the
// layout [Size, Size, Channels]. Without a teacher's pipeline the slice teacher is not used. With PolicyIndependent
// these are the bits of the pipelines' Apply with TeacherView and StudentView. It panics as Pipeline.Apply does.
func (v *Views) Apply(teacher, student []float32, img *Image, key Key) {
	img.check()
	t := v.drawTeacher(img, key)
	if v.teacher != nil {
		v.teacher.render(teacher, img, t)
	}
	if v.copied {
		v.student.checkLength(student)
		copy(student, teacher)
		return
	}
	v.student.render(student, img, v.drawStudent(img, key, t))
}

// ApplyStudent writes the student's view alone: the bits that Apply gives it.
func (v *Views) ApplyStudent(student []float32, img *Image, key Key) {
	img.check()
	t := v.drawTeacher(img, key)
	if v.copied {
		v.teacher.render(student, img, t)
		return
	}
	v.student.render(student, img, v.drawStudent(img, key, t))
}

// ApplyAfter is ApplyStudent for a teacher's view that was drawn from another key than the student's own operations.
func (v *Views) ApplyAfter(student []float32, img *Image, teacher, own Key) {
	img.check()
	v.student.render(student, img, v.drawStudent(img, own, v.drawTeacher(img, teacher)))
}

// Locate returns where a point of img appears in the student's view, after its crop, warp, flip, shift and rotation. Coordinates are fractions of the
// width and height, from the top left. A result outside 0 to 1 is out of view.
func (v *Views) Locate(img *Image, key Key, x, y float64) (float64, float64) {
	return v.student.config.locate(img, v.drawStudent(img, key, v.drawTeacher(img, key)), x, y)
}

// LocateAfter is Locate for ApplyAfter. It returns the point's x and y in both views.
func (v *Views) LocateAfter(img *Image, teacher, own Key, x, y float64) (inTeacher, inStudent [2]float64) {
	t := v.drawTeacher(img, teacher)
	inTeacher[0], inTeacher[1] = v.teacher.config.locate(img, t, x, y)
	inStudent[0], inStudent[1] = v.student.config.locate(img, v.drawStudent(img, own, t), x, y)
	return inTeacher, inStudent
}

// locate returns where a point of img appears in the view that d describes.
func (c *Config) locate(img *Image, d draws, x, y float64) (float64, float64) {
	width, height := img.Width, img.Height
	if c.Resize > 0 {
		d = draws{degrees: d.degrees}
		d.crop, width, height = c.Cut.square(c.Size, img, c.Resize)
	}
	x = (float64(x*float64(width))-float64(d.crop.x))/float64(d.crop.width) - 0.5 // from the view's centre
	y = (float64(y*float64(height))-float64(d.crop.y))/float64(d.crop.height) - 0.5
	x, y = d.columns.locate(x), d.rows.locate(y)
	x -= float64(d.shift.right) / float64(c.Size)
	y -= float64(d.shift.down) / float64(c.Size)
	sin, cos := elementary.SinCos(float64(d.degrees * (math.Pi / 180)))
	return 0.5 + float64(cos*x) + float64(sin*y), 0.5 - float64(sin*x) + float64(cos*y)
}

// drawTeacher draws the teacher's view, if there is one.
func (v *Views) drawTeacher(img *Image, key Key) (t draws) {
	if v.teacher != nil {
		key.View = TeacherView
		if v.repeat > 0 {
			key.Epoch %= uint64(v.repeat)
		}
		t = v.teacher.config.draw(img, key)
	}
	return t
}

// drawStudent draws the student's view, given the teacher's t.
func (v *Views) drawStudent(img *Image, key Key, t draws) draws {
	key.View = StudentView
	c := &v.student.config
	switch v.policy {
	case PolicyNested:
		t.shift = t.shift.scaled(v.teacher.config.Size, c.Size)
		return c.drawIn(c.Crop.drawIn(t.crop, key), key).after(t, c.Size)
	case PolicySame:
		t.shift = t.shift.scaled(v.teacher.config.Size, c.Size)
		t.hidden = t.hidden.scaled(v.teacher.config.Size, c.Size)
		t.value = v.value
		return t
	default:
		return c.draw(img, key)
	}
}

// after returns d with the flip, warps, shift, rotation, brightness, colours and damage of t before it, for a view of some size.
func (d draws) after(t draws, size int) draws {
	d.columns, d.rows = d.columns.after(t.columns), d.rows.after(t.rows)
	d.shift = d.shift.after(t.shift, size)
	d.degrees += t.degrees
	d.factor *= t.factor
	d.colours = d.colours.after(t.colours)
	d.damage = d.damage.after(t.damage)
	return d
}

// scaled returns a rectangle of a square of one size in a square of another, its borders rounded.
func (r rectangle) scaled(from, to int) rectangle {
	at := func(v int) int { return (2*v*to + from) / (2 * from) }
	x, y := at(r.x), at(r.y)
	return rectangle{x, y, at(r.x+r.width) - x, at(r.y+r.height) - y}
}

// Background is the colour under transparent pixels, 8 bits RGB. Unless Tones name one it is the mean colour of the normalisation, which is 0 to
// the network, and mid-grey without one. Grey is repeated.
func (p *Pipeline) Background() [3]uint8 {
	if named, ok := backgrounds[p.config.Background]; ok {
		return named
	}
	colour := [3]uint8(midGrey)
	for c := range colour {
		if len(p.config.Mean) > 0 {
			colour[c] = uint8(roundToInt(255 * min(max(p.config.Mean[c%p.config.Channels], 0), 1)))
		}
	}
	return colour
}
