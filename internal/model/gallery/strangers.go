package gallery

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"pupil/internal/data/classname"
	"pupil/internal/model"
	"pupil/storage/safetensors"
)

// Others are images beside the entries that help to choose the threshold.
type Others struct {
	Features model.Features
	Names    []string // of their identities, by label
	Unseen   bool     // the student was trained neither on them nor on their identities
	More     bool     // unseen Others replace only those of the gallery's strangers that have one of their Names
}

// Choose is Calibrate that also counts other images, and knows what its figures are worth. Training pushes apart the identities that it sees, so only others show how many strangers pass:
// the entries of an Unseen gallery of several identities, and unseen Others. Without enough of these the threshold is cautious. The gallery keeps unseen Others, and measures
// with them again until it gets new ones. There may be no Others.
func (g *Gallery) Choose(falseAccept float64, o Others) error {
	by := evidence{judged: true, unseen: o.Unseen && len(o.Features.Labels) > 0}
	if !by.unseen && g.keepsStrangers() {
		by.features, by.names, by.unseen = g.calibration.features, g.calibration.names, true
	} else if len(o.Features.Labels) > 0 {
		var err error
		if by.features, by.names, err = g.probesOf(o.Features, o.Names); err != nil {
			return err
		}
	}
	if c := &g.calibration; o.More && o.Unseen && len(o.Features.Labels) > 0 && g.keepsStrangers() {
		for i, name := range c.names {
			if !slices.Contains(o.Names, name) {
				by.features, by.names = append(by.features, c.features[i*g.Width:][:g.Width]...), append(by.names, name)
			}
		}
	}
	g.calibrate(falseAccept, by)
	return nil
}

// evidence is what a threshold is chosen by, besides the entries.
type evidence struct {
	features []float32 // of other images, unit rows
	names    []string  // of their identities; "": not known
	unseen   bool      // see Others
	judged   bool      // see Choose
	before   *Threshold
}

func (g *Gallery) keepsStrangers() bool {
	return g.Threshold != nil && g.Threshold.StrangersUnseen && len(g.calibration.names) > 0
}

// Needed is how many images it takes to measure a false-accept rate.
func Needed(falseAccept float64) int {
	return int(math.Ceil(min(1/cmp.Or(falseAccept, 0.01), math.MaxInt32)))
}

// calibrate says what the threshold was measured on, and raises it where that is too little. It takes the largest cosines with other identities, of the
// sampled entries and of the images besides them.
func (t *Threshold) calibrate(sampled []probe, entries, impostors []float64, entriesUnseen bool, identities int) {
	var measured []float64
	if t.StrangersUnseen {
		measured = append(measured, impostors...)
	}
	if entriesUnseen {
		measured = append(measured, entries...)
	}
	needed := Needed(t.FalseAccept)
	byStrangers, byEntries := t.StrangersUnseen && len(impostors) >= needed, entriesUnseen && identities >= several && len(measured) >= needed
	if t.Cautious = !byStrangers && !byEntries; t.Cautious {
		seen := t.Cosine
		if t.StrangersUnseen {
			seen = above(entries, t.FalseAccept)
		}
		t.Cosine = max(t.Cosine, cautious(seen, sampled))
	}
	t.Measured = len(measured)
	for _, cosine := range measured {
		if cosine >= t.Cosine {
			t.Passed++
		}
	}
}

// cautious estimates a threshold for strangers from one that holds for the identities that the student knows. It is the highest of three:
//
//   - a fifth of the way from that threshold to 1;
//   - half of the way from a typical entry's nearest other identity to 1;
//   - four fifths of the way from there to its own identity, since training that pulls an identity's images together pulls strangers along.
//
// The last two use medians, so that one pair of lookalikes does not lock everybody out. docs/unknown.md says how many strangers pass.
func cautious(seen float64, entries []probe) float64 {
	other := median(entries, otherCosine)
	own := median(entries, ownCosine)
	return max((1+4*seen)/5, (1+other)/2, (other+4*own)/5)
}

// median is that of the probes that have a cosine, or -1 if none has.
func median(probes []probe, cosine func(probe) float64) float64 {
	return above(cosines(probes, cosine), 0.5)
}

// impostors are the largest cosines of the images besides the entries with other identities than their own.
func (c *calibration) impostors(strangers bool) (cosines []float64) {
	for _, i := range c.unenrolled(strangers) {
		cosines = append(cosines, c.strangers[i].other)
	}
	return cosines
}

// sameImage is below the cosine of an image with itself, also in half precision.
const sameImage = 0.9999

// unenrolled are the indices of the impostors. A stranger who has been enrolled since, under whatever name, is none any more.
func (c *calibration) unenrolled(strangers bool) (indices []int) {
	enrolled := map[string]bool{}
	for i, p := range c.strangers {
		if strangers && p.other > sameImage && c.names[i] != "" && !classname.MeansStrangers(c.names[i]) {
			enrolled[c.names[i]] = true
		}
	}
	for i, p := range c.strangers {
		if !math.IsInf(p.other, -1) && !enrolled[c.names[i]] && !(strangers && p.other > sameImage) {
			indices = append(indices, i)
		}
	}
	return indices
}

// encodeStrangers adds to a small gallery's file what builds that do not know it can leave out, with a digest of its own.
func (g *Gallery) encodeStrangers(f *safetensors.File) error {
	var e extra
	var data []byte
	e.Unseen = g.Unseen
	if g.keepsStrangers() {
		features := safetensors.FromFloat32("strangers", []int{len(g.calibration.names), g.Width}, g.calibration.features)
		e.Names, data, f.Tensors = g.calibration.names, features.Data, append(f.Tensors, features)
	} else if !g.Unseen {
		return nil
	}
	text, err := json.Marshal(e)
	f.Metadata["strangers"], f.Metadata["strangers.sha256"] = string(text), hexSum(slices.Concat(text, data))
	return err
}

// extra is the entry "strangers" of a small gallery's metadata.
type extra struct {
	Unseen bool     `json:"unseen,omitempty"`
	Names  []string `json:"names,omitempty"`
}

func (g *Gallery) decodeStrangers(f *safetensors.File) (err error) {
	text, ok := f.Metadata["strangers"]
	if !ok {
		return nil
	}
	features, _ := f.Lookup("strangers")
	if got, want := hexSum(append([]byte(text), features.Data...)), f.Metadata["strangers.sha256"]; got != want {
		return damaged(got, want)
	}
	var e extra
	if err := json.Unmarshal([]byte(text), &e); err != nil {
		return err
	}
	g.Unseen, g.calibration.names = e.Unseen, e.Names
	if len(e.Names) == 0 {
		return nil
	}
	if !slices.Equal(features.Shape, []int{len(e.Names), g.Width}) {
		return fmt.Errorf("%d have features of shape %v", len(e.Names), features.Shape)
	}
	g.calibration.features, err = features.Float32()
	return err
}
