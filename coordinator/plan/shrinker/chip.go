package shrinker

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/tflite"
	"pupil/internal/task/scene"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/trained"
	"pupil/storage"
)

// ESP32S3 is the Name of the Chip whose optimised kernels are known.
const ESP32S3 = "esp32-s3"

// Chip is a budget, and the student that must fit into it.
type Chip struct {
	Flash, RAM int    // bytes; 0: any number
	Name       string // ESP32S3, or "" for the reference kernels

	Task   string
	Logits []string // their names; none: the student only extracts features
	Side   int      // the largest shorter side of the input that is of use
	Aspect float64  // the input's width over its height, for masks or boxes
	Stride int      // of their decoder
}

// Fitted is a backbone that was cut for a Chip.
type Fitted struct {
	Flash, RAM int     // bytes of the whole student, at most
	ESP32S3RAM int     // the RAM on that chip, whichever the budget was for
	Pyramid    int     // channels of its decoder; 0: it has none
	Share      float64 // of the backbone's weights that is left

	model *trained.Model
}

// Save writes the backbone as a model's folder, whose size is the shorter side of the student's input.
func (f *Fitted) Save(ctx context.Context, to storage.Bucket) error {
	return nn.SaveFolder(ctx, to, f.model.Network, f.model.State, f.model.Config, nil)
}

// fitting is the search for a Chip's student.
type fitting struct {
	Chip
	*Network
	heads nn.ModelConfig // the student without its backbone and its size
}

// Fit chooses the input and the cut of a network's backbone that use a budget best, by a sample of a dataset. If nothing fits, the error gives the least
// budget that would do.
func Fit(ctx context.Context, address string, c Chip, d *dataset.Dataset, progress func(done, total int)) (*Fitted, error) {
	n, err := open(ctx, address, backbone)
	if err != nil {
		return nil, err
	}
	c.Flash, c.RAM = cmp.Or(c.Flash, math.MaxInt32), cmp.Or(c.RAM, math.MaxInt32)
	f := &fitting{Chip: c, Network: n}
	sides, err := f.chooseHeads()
	if err != nil {
		return nil, usage.Mark(err)
	}
	g, side, err := f.cut(ctx, sides, d, progress)
	if err != nil {
		return nil, err
	}
	out := &Fitted{Pyramid: f.heads.Pyramid}
	if out.Flash, out.RAM, err = f.footprint(g, side); err != nil {
		return nil, err
	}
	if _, out.ESP32S3RAM, err = f.footprintOn(ESP32S3, g, side); err != nil {
		return nil, err
	}
	if out.model, err = f.with(g, nil); err != nil {
		return nil, err
	}
	out.Share = float64(weightsOf(g)) / float64(len(f.folded.State.Params))
	return out, out.model.Resize(side)
}

// chooseHeads sets the student's last layers, and returns the possibleSides.
func (f *fitting) chooseHeads() (sides []int, err error) {
	t, err := tasks.Find(f.Chip.Task)
	if err != nil {
		return nil, err
	}
	h := &f.heads
	h.Task, h.Classes, h.Outputs = f.Chip.Task, f.Logits, len(f.Logits)
	dense, ok := t.(scene.Task)
	if !ok {
		return f.possibleSides(arch.Multiple / 2)
	}
	h.Outputs, h.Decoder, h.Aspect = dense.Channels(len(f.Logits), f.Stride), f.Stride, f.Aspect
	const widest, step = 96, arch.PyramidMultiple
	channels := min(widest, int(math.Sqrt(float64(f.Flash)/200)), f.RAM/5000) // so that the decoder takes about a fifth of the flash
	for h.Pyramid = max(step, channels/step*step); ; h.Pyramid -= step {
		if sides, err = f.possibleSides(arch.Multiple); err == nil || h.Pyramid == step {
			return sides, err
		}
	}
}

// possibleSides lists in ascending order the sides of the input at which the deepest cut fits. They are multiples of a step, unless the network takes only
// its own size.
func (f *fitting) possibleSides(step int) (sides []int, _ error) {
	var all []int
	for side := 2 * step; side <= f.Side; side += step {
		if _, err := f.folded.Network.Resized(side); err == nil {
			all = append(all, side)
		}
	}
	if all == nil {
		all = []int{f.folded.Config.Size}
	}
	smallest := shrink.Smallest(f.bound())
	for _, side := range all {
		switch flash, ram, err := f.footprint(smallest, side); {
		case err != nil:
			return nil, err
		case flash <= f.Flash && ram <= f.RAM:
			sides = append(sides, side)
		case sides == nil:
			return nil, f.refusal(flash, ram, side)
		}
	}
	return sides, nil
}

// refusal names the limits that the smallest student exceeds.
func (c Chip) refusal(flash, ram, side int) error {
	var least []string
	if flash > c.Flash {
		least = append(least, fmt.Sprintf("--flash %dkB", (flash+999)/1000))
	}
	if ram > c.RAM {
		least = append(least, fmt.Sprintf("--ram %dkB", (ram+999)/1000))
	}
	return fmt.Errorf("nothing fits: the deepest cut, at %d pixels, needs at least %s", side, strings.Join(least, " "))
}

// footprint returns the bytes that the whole student takes on the chip, given its backbone and the shorter side of its input.
func (f *fitting) footprint(backbone *graph.Graph, side int) (flash, ram int, err error) {
	return f.footprintOn(f.Chip.Name, backbone, side)
}

func (f *fitting) footprintOn(chip string, backbone *graph.Graph, side int) (flash, ram int, err error) {
	cut, err := f.design(backbone)
	if err != nil {
		return 0, 0, err
	}
	c := f.heads
	c.Architecture, c.Width, c.Widths, c.Channels, c.Listing, c.Size = cut.Architecture, cut.Width, cut.Widths, cut.Channels, cut.Listing, side
	if chip == ESP32S3 {
		return model.FootprintOnESP32S3(c)
	}
	return model.Footprint(c)
}

// cut returns the backbone and the side for which the damage of the cut and that of having fewer pixels add up to the least.
func (f *fitting) cut(ctx context.Context, sides []int, d *dataset.Dataset, progress func(done, total int)) (_ *graph.Graph, chosen int, _ error) {
	largest, surveyed := sides[len(sides)-1], sides[0]
	if flash, ram, err := f.footprint(f.bound(), largest); err != nil || flash <= f.Flash && ram <= f.RAM {
		return f.bound().Fold(), largest, err
	}
	for _, side := range sides {
		if side <= surveyedSide {
			surveyed = side
		}
	}
	if err := f.measureByTask(ctx, d, surveyed, progress); err != nil {
		return nil, 0, err
	}
	var best shrink.Allotment
	for _, side := range slices.Backward(sides) {
		if chosen > 0 && 2*side <= chosen { // no milder cut makes up for that
			break
		}
		a, err := f.allot(side)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, 0, err
		}
		if a.Damage += f.coarseness(side); chosen == 0 || a.Damage < best.Damage {
			best, chosen = a, side
		}
	}
	g, err := best.Cut(ctx)
	return g, chosen, err
}

func (f *fitting) allot(side int) (shrink.Allotment, error) {
	width, height, surveyed := side, side, f.folded.Config.Size
	if f.heads.Decoder > 0 {
		width, height = arch.Frame(side, f.Aspect)
	}
	budget := shrink.Budget{
		Flash: f.Flash, RAM: f.RAM, Area: float64(width*height) / float64(surveyed*surveyed), Head: cmp.Or(f.heads.Pyramid, f.heads.Outputs),
		Footprint: func(sketch *graph.Graph) (int, int, error) { return f.footprint(sketch, side) },
	}
	if f.Chip.Name == ESP32S3 {
		scaled := func(s graph.Shape) graph.Shape {
			return graph.Shape{H: max(1, s.H*height/surveyed), W: max(1, s.W*width/surveyed), C: s.C}
		}
		budget.Scratch = func(o *graph.Op, in, out graph.Shape) int { return tflite.ESP32S3Scratch(o, scaled(in), scaled(out)) }
	}
	return f.survey.Allot(budget)
}

// coarseness is the harm of an input with some side, as the Damage of a cut. The accuracy that pretrained features lose is inversely proportional to the
// number of pixels (docs/networks.md). The factor is an estimate.
func (f *fitting) coarseness(side int) float64 {
	const factor = 0.1
	return factor * float64(f.Side*f.Side) / float64(side*side)
}
