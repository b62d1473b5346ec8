package novelty

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/storage/safetensors"
)

// A detector is stored as one tensor and one metadata entry, so it can share a file.
const (
	basisTensor = "novelty.basis"
	limitKey    = "novelty.limit"
)

// Put adds the detector to a file, whose Metadata must not be nil.
func (d *Detector) Put(f *safetensors.File) {
	f.Metadata[limitKey] = strconv.FormatFloat(d.Limit, 'g', -1, 64)
	f.Tensors = append(f.Tensors, safetensors.FromFloat32(basisTensor, []int{d.Width, d.Rank()}, d.Basis))
}

// Get reads a file's detector and checks its width. It returns nil if the file has none.
func Get(f *safetensors.File, width int) (*Detector, error) {
	basis, ok := f.Lookup(basisTensor)
	if !ok {
		return nil, nil
	}
	if s := basis.Shape; len(s) != 2 || s[0] != width || s[1] < 1 || s[1] > width {
		return nil, fmt.Errorf("%s has the shape %v, for %d features", basisTensor, s, width)
	}
	d := &Detector{Width: width}
	var err error
	if d.Basis, err = basis.Float32(); err != nil {
		return nil, fmt.Errorf("%s: %w", basisTensor, err)
	}
	if d.Limit, err = strconv.ParseFloat(f.Metadata[limitKey], 64); err != nil {
		return nil, fmt.Errorf("%s is %.40q, which is not a number", limitKey, f.Metadata[limitKey])
	}
	return d, d.check()
}

// check makes sure that scores are finite, also in float32.
func (d *Detector) check() error {
	if !(d.Limit > 1e-9 && d.Limit < 1e9) {
		return fmt.Errorf("%s is %v, which is out of range", limitKey, d.Limit)
	}
	if slices.ContainsFunc(d.Basis, func(v float32) bool { return !(math.Abs(float64(v)) < 1.01) }) {
		return fmt.Errorf("%s has a direction that is longer than 1", basisTensor)
	}
	return nil
}
