package detector

import (
	"bytes"
	"context"
	"errors"
	"image/png"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task/boxes"
)

// A detector finds objects better than it names them: OWL-ViT calls many rhinos elephants. So an image-text model sees crops of the boxes whose class is in
// doubt, its logits are added to the detector's, and similar boxes then vote on each other's class.
//
// The vote needs those logits. On the detector's alone it gained on even classes, but lost up to 26 points of AP50 where a class was rare or absent.
const (
	// MaxCrops bounds the crops of an image that are named, and UsualCrops is the default.
	MaxCrops, UsualCrops = 64, 4

	// CropSize is the input of the network that names them. SigLIP takes half of its usual time at this size, and fails at 128 pixels.
	CropSize = 160

	// SettledTogether is the number of images whose boxes a Heap should settle at once. More would only take memory.
	SettledTogether = 1500

	rivalry    = 3  // logits by which a plausible class may trail the best; on wild animals the right one trailed by 2.3 at most
	mostVoters = 16 // boxes of an image
)

// ErrNamer marks a failure of the image-text model to read the words. Test for it with errors.Is.
var ErrNamer = errors.New("teacher.second")

// plausible reports whether a box with some logits may have a class.
func plausible(logits []float32, class int) bool { return logits[class] > slices.Max(logits)-rivalry }

// ambiguous reports whether a second class is plausible.
func (c candidate) ambiguous() bool {
	for class := range c.logits {
		if class != c.Class && plausible(c.logits, class) {
			return true
		}
	}
	return false
}

// shows reports whether another box seems to be the same object, a part of it, or a group around it. A helmet on a person is none of these.
func (c candidate) shows(other candidate) bool {
	return nested(c.Box, other.Box) && plausible(c.logits, other.Class)
}

// ambiguous returns the clearest objects of an image whose class is in doubt. It goes by the words alone, so that workers can name crops before any fit.
func (h *Head) ambiguous(values []float32, most int) (chosen []candidate) {
	var objects []candidate
	for _, c := range h.unfitted().candidates(values) {
		if c.Score < Threshold || len(chosen) == most {
			break
		}
		if slices.ContainsFunc(objects, func(o candidate) bool { return o.shows(c) }) {
			continue
		}
		if objects = append(objects, c); c.ambiguous() {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// Ambiguous returns the boxes of an image whose crops are to be named. The values are as in Find.
func (h *Head) Ambiguous(values []float32, most int) (crops []target.Rect) {
	for _, c := range h.ambiguous(values, most) {
		crops = append(crops, c.Box)
	}
	return crops
}

// Crop returns a box of an image as PNG, which lets the feature cache know it by its content.
func Crop(img *augment.Image, box target.Rect) ([]byte, error) {
	var file bytes.Buffer
	crop, _ := Network{}.Cut(img, box)
	err := (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&file, crop.Drawn(crop.Width, crop.Height))
	return file.Bytes(), err
}

// unsettled is a box of a Heap that waits for its final class.
type unsettled struct {
	Ballot
	class *int
	image int
}

// Ballot is what Settle needs of a box.
type Ballot struct {
	Crop      int       // that shows its object; -1: there is none
	Logits    []float32 // the detector's
	Direction []float32 // of its embedding; nil: the box is too faint to vote
}

func ballots(found, crops []candidate) (all []Ballot) {
	for i, c := range found {
		b := Ballot{Logits: slices.Clone(c.logits)}
		if b.Crop = slices.IndexFunc(crops, func(crop candidate) bool { return crop.Box == c.Box }); b.Crop < 0 {
			b.Crop = slices.IndexFunc(crops, func(crop candidate) bool { return crop.shows(c) })
		}
		if c.Score >= Threshold && i < mostVoters {
			b.Direction = slices.Clone(c.embedding)
			vector.Normalise(b.Direction)
		}
		all = append(all, b)
	}
	return all
}

// Settle gives the boxes that were added since its last call their final classes. Boxes and scores stay as they are. names has each image's logits for its
// Ambiguous boxes, [crops, classes].
func (p *Heap) Settle(ctx context.Context, names map[int][]float32) error {
	classes := len(p.names())
	var voters []unsettled
	var scores, directions []float32
	for _, u := range p.waiting {
		sums := slices.Clone(u.Logits)
		for class := 0; class < classes && u.Crop >= 0; class++ {
			sums[class] += names[u.image][u.Crop*classes+class]
		}
		if u.choose(sums); u.Direction != nil {
			voters, scores, directions = append(voters, u), append(scores, sums...), append(directions, u.Direction...)
		}
	}
	if p.waiting = nil; len(voters) < 2 {
		return nil
	}
	beliefs, err := fewshot.Vote(ctx, directions, scores, len(voters))
	if err != nil {
		return err
	}
	for i, u := range voters {
		u.choose(beliefs[i*classes:][:classes])
	}
	return nil
}

// Poll is Settle for images that keep coming: their boxes vote again the next time. It returns the boxes of each image, in the order of Add.
func (p *Heap) Poll(ctx context.Context, names map[int][]float32) ([][]boxes.Found, error) {
	waiting := p.waiting
	err := p.Settle(ctx, names)
	p.waiting = waiting
	return p.found, err
}

// choose takes the plausible class with the best score.
func (u unsettled) choose(scores []float32) {
	for class, score := range scores {
		if score > scores[*u.class] && plausible(u.Logits, class) {
			*u.class = class
		}
	}
}
