package drift

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/internal/kernel/vector"
	"pupil/storage/safetensors"
)

// File is the name of a Reference in a model's folder.
const File = "sites.safetensors"

// part is a tensor of the file, with rows of some length.
type part struct {
	name   string
	values *[]float32
	length int
}

func (r *Reference) parts(width int, scalars *[]float32) []part {
	return []part{
		{"mean", &r.mean, width},
		{"scale", &r.scale, width},
		{"centres", &r.centres, width},
		{"members", &r.members, 1},
		{"components", &r.components, width},
		{"spread_and_noise", scalars, 2},
	}
}

// Tensors returns what a file stores of the Reference.
func (r *Reference) Tensors() (tensors []safetensors.Tensor) {
	for _, p := range r.parts(len(r.mean), &[]float32{r.spread, r.noise}) {
		tensors = append(tensors, safetensors.FromFloat32(p.name, []int{len(*p.values) / p.length, p.length}, *p.values))
	}
	return tensors
}

// In reports whether a file has a Reference, beside other things.
func In(f *safetensors.File) bool {
	_, found := f.Lookup("centres")
	return found
}

// Get reads a file's Reference, which must be for features of some width.
func Get(f *safetensors.File, width int) (r *Reference, err error) {
	var scalars []float32
	r = &Reference{}
	for _, p := range r.parts(width, &scalars) {
		t, found := f.Lookup(p.name)
		if !found || len(t.Shape) != 2 || t.Shape[1] != p.length {
			return nil, fmt.Errorf("it has no tensor %s with rows of %d", p.name, p.length)
		}
		if *p.values, err = t.Float32(); err != nil {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
	}
	if width < 1 || len(r.mean) != width || len(r.scale) != width || len(scalars) != 2 || len(r.members) == 0 || len(r.centres) != len(r.members)*width {
		return nil, errors.New("the shapes of its tensors do not agree")
	}
	r.spread, r.noise = scalars[0], scalars[1]
	r.units = vector.Flat(r.centres, width).Map(vector.Normalise).Copy(nil)
	return r, r.check()
}

// check makes sure that each Shift is a number.
func (r *Reference) check() error {
	all := slices.Concat(r.mean, r.scale, r.centres, r.members, r.components, []float32{r.spread, r.noise})
	if slices.ContainsFunc(all, func(v float32) bool { return !finite(v) }) || r.spread < 1e-6 || r.noise < 0 || slices.Min(r.members) < 1 {
		return errors.New("it has values that are out of range")
	}
	return nil
}

func finite(v float32) bool { return math.Abs(float64(v)) <= math.MaxFloat32 }
