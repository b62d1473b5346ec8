package intent

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/internal/data/matters"
	"pupil/internal/job"
)

// Overrides are those of --set, from which a recipe derives its other keys. The zero value is none.
type Overrides struct {
	Matters    matters.Set // whose augmentation they turn off
	Whole      *bool       // views.whole; nil: it is not set
	Background string
	Levels     [2]float64

	set  []string
	spec job.Spec // zero but for the views, and the keys that are set
}

// augmented is a job in which each property that can matter is changed, so that an override shows which of them it preserves.
const augmented = `
views:
  zoom: 2
  teacher: {crop: {scale: [0.5, 1]}, flip: 0.5, brightness: 0.1, hue: 0.1}
  student: {crop: {scale: [0.5, 1]}, flip: 0.5, brightness: 0.1, hue: 0.1}
`

// Read checks the keys and values of overrides, as far as that needs no job. Those in the list of loss terms wait for the job that has the list.
func Read(set []string) (Overrides, error) {
	o := Overrides{set: set}
	data, err := job.Edit([]byte(augmented), "", slices.DeleteFunc(slices.Clone(set), func(text string) bool { return under(text, "loss") }))
	if err != nil {
		return o, err
	}
	_ = yaml.Unmarshal(data, &o.spec) // a value that only package job can read stays zero, and still reaches the job file
	v := o.spec.Views
	for _, view := range []job.View{v.Teacher, v.Student} {
		if view.Flip == 0 {
			o.Matters |= matters.Orientation
		}
		if !crops(view) {
			o.Matters |= Uncropped
		}
		if view.Brightness == 0 || view.Hue == 0 {
			o.Matters |= matters.Colour
		}
	}
	if v.Zoom <= 1 {
		o.Matters |= matters.Size
	}
	var whole struct{ Views struct{ Whole *bool } }
	_ = yaml.Unmarshal(data, &whole)
	o.Whole, o.Background, o.Levels = whole.Views.Whole, v.Background, v.Levels
	return o, nil
}

// under reports whether an override is of one of some keys, or of a key below them.
func under(override string, keys ...string) bool {
	own, _, _ := strings.Cut(override, "=")
	return slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(strings.TrimSpace(own)+".", key+".") })
}

// OnlyViews reports whether the overrides leave the steps' number and cost to the recipe.
func (o Overrides) OnlyViews() bool {
	return !slices.ContainsFunc(o.set, func(text string) bool { return !under(text, "views") })
}

// Sets reports whether an override is of one of some keys, or of a key below them.
func (o Overrides) Sets(keys ...string) bool {
	return slices.ContainsFunc(o.set, func(text string) bool { return under(text, keys...) })
}

// OfStudent returns the overrides that change the student, and so belong in a probe of its steps.
func OfStudent(set []string) []string {
	return slices.DeleteFunc(slices.Clone(set), func(text string) bool { return !under(text, "student") })
}

// SetLength reports whether the overrides give the job its length.
func (o Overrides) SetLength() bool { return o.spec.Epochs > 0 || o.spec.Steps > 0 }

// Epochs is the length that the overrides give a job with some batch and images; 0: they give it none.
func (o Overrides) Epochs(batch, images int) float64 {
	batch = cmp.Or(o.spec.Batch, batch)
	return cmp.Or(o.spec.Epochs, float64(o.spec.Steps)/float64(max(1, images/batch)))
}

// Sizes returns student.size and student.train_size, each 0 if it is not set.
func (o Overrides) Sizes() (size, trainSize int) {
	return o.spec.Student.Size, o.spec.Student.TrainSize
}

// StoredViews returns how many views of each image the overrides have the teacher store, which may be 0. set is false if they leave that open.
func (o Overrides) StoredViews() (views int, set bool) {
	if v := o.spec.Views; v.Stored {
		return v.Repeat, v.Repeat > 1
	}
	return 0, o.Sets("views.stored")
}

// SetBatch reports whether they set the batch or the lanes.
func (o Overrides) SetBatch() bool { return o.spec.Batch > 0 || o.spec.Lanes > 0 }

// Refits reports whether they turn on dataset.refit.
func (o Overrides) Refits() bool { return o.spec.Dataset.Refit }

// SetCheckpoints reports whether they say how many checkpoints are kept.
func (o Overrides) SetCheckpoints() bool { return o.spec.Checkpoint.Keep > 0 }
