package export_test

import (
	"bytes"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/confidence"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmaps"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/worker/export"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// chip is a student to be exported as an integer network, and images for it.
type chip struct {
	*trained.Model
	config export.Config
	images [][]byte
}

func newChip(m *trained.Model) *chip {
	c := &chip{Model: m, config: export.Config{Model: m.Config, Own: m.Network.Width(graph.Logits) > 0, Precision: export.Integer}}
	width, height := c.config.Input()
	for seed := range uint64(6) {
		r, image := random.New(random.PurposeTest, seed), make([]byte, 3*width*height)
		periods := []float64{r.Uniform(2, 900), r.Uniform(2, 90), r.Uniform(2, 9)}
		for i := range image {
			image[i] = byte(110 + 90*math.Sin(float64(i/3)/periods[(i+int(seed))%3]) + r.Uniform(0, 40))
		}
		c.images = append(c.images, image)
	}
	return c
}

// fromONNX has a mean that differs by colour, so padding with any one grey level would be wrong.
func fromONNX(t *testing.T, build func(*testonnx.Builder) []string, classifies bool) *chip {
	b, folder, keys := testonnx.New(1, 17, 0, 3, testonnx.Size, testonnx.Size), t.TempDir(), ""
	if classifies {
		keys = `"outputs": 10, "classes": ["a\"b", "größer1", "c\\", "??/", "%s", "*/", "g", "h", "i", "j"],`
	}
	testfile.Write(t, filepath.Join(folder, "model.onnx"), b.File(build(b)...))
	testfile.Write(t, filepath.Join(folder, "config.json"), []byte("{"+keys+`"normalize": {"mean": [0.3, 0.5, 0.7], "std": [0.3, 0.4, 0.5]}}`))
	m, err := trained.Open(t.Context(), folder, weights.Options{})
	check(t, err)
	m, err = m.Folded()
	check(t, err)
	return newChip(m)
}

func withDecoder(t *testing.T, task, architecture string) *chip {
	s := testmaps.New(t, task, architecture)
	m, err := trained.Open(t.Context(), s.Folder, weights.Options{})
	check(t, err)
	c := newChip(m)
	c.images = [][]byte{s.Pixels, slices.Concat(s.Pixels[3*testmaps.Width:], s.Pixels[:3*testmaps.Width])}
	return c
}

// withHead adds a random head, whose logits have a deviation of about 2.
func (c *chip) withHead(t *testing.T, task string, names ...string) *chip {
	c.config.Own = false
	features, r := c.compute(t, export.Float32)[0], random.New(random.PurposeTest, 3)
	c.config.Head = &export.Head{Task: task, Classes: names, Bias: make([]float32, len(names))}
	deviation := 2 / distance(features, make([]float32, len(features)))
	for range len(names) * len(features) {
		c.config.Head.Weights = append(c.config.Head.Weights, float32(deviation*r.Normal()))
	}
	return c
}

// awkward has a grouped convolution of more parts than one concatenation takes, a sigmoid that is concatenated with a ReLU, and sums beyond 24 bits.
func awkward(b *testonnx.Builder) []string {
	x := b.Op("Relu", b.Conv(b.Conv(b.Conv(testonnx.Input, 3, 8, 3, 3, 1), 8, 24, 3, 2, 1), 24, 192, 1, 1, 12))
	x = b.With("Concat", testonnx.A{"axis": 1}, x, b.Op("Sigmoid", b.Conv(x, 192, 64, 1, 1, 1)))
	return []string{b.Op("Flatten", b.Op("GlobalAveragePool", b.Op("HardSwish", b.Conv(x, 256, 16, 5, 1, 1))))}
}

// chips have every kind of layer and of output.
func chips(t *testing.T) map[string]*chip {
	var years []string
	for year := range 24 {
		years = append(years, fmt.Sprint(2000+year))
	}
	all := map[string]*chip{
		"classes":  fromONNX(t, testonnx.ResNet, true),
		"branches": fromONNX(t, testonnx.Students["branches"], true),
		"tags":     fromONNX(t, testonnx.Students["efficientnet"], true).withHead(t, "tags", "a", "b", "c", "d", "e", "f"),
		"number":   fromONNX(t, testonnx.Students["mobilenet"], true).withHead(t, "number", years...),
		"face":     fromONNX(t, testonnx.MobileFace, false),
		"awkward":  fromONNX(t, awkward, false),
		"boxes":    withDecoder(t, "boxes", "mobilenet_v3_small"),
		"masks":    withDecoder(t, "masks", "mobilenet_v2"),
	}
	for _, c := range all {
		check(t, c.quantize(c.images))
	}
	return all
}

func (c *chip) quantize(images [][]byte) (err error) {
	c.config.Quantized, err = export.Quantize(c.Network, c.State, c.config, images)
	return err
}

func (c *chip) compute(t *testing.T, precision export.Precision) [][]float32 {
	config := c.config
	config.Precision = precision
	outputs, err := export.Compute(c.Network, c.State, config, c.images)
	check(t, err)
	return outputs
}

func (c *chip) files(t *testing.T, name string) (_ []export.File, usage string) {
	target, _ := export.TargetOf(name)
	files, err := target.Files("model"+target.Ending, c.Network, c.State, c.config)
	check(t, err)
	return files, target.Usage("model"+target.Ending, c.config)
}

func distance(a, b []float32) (d float64) {
	for i := range a {
		d = math.Hypot(d, float64(a[i]-b[i]))
	}
	return d
}

func TestIntegerFollowsFloat32(t *testing.T) {
	for name, c := range chips(t) {
		got, want := c.compute(t, export.Integer)[0], c.compute(t, export.Float32)[0]
		length, tolerance := distance(want, make([]float32, len(want))), 0.06
		if own := distance(got, make([]float32, len(got))); name == "face" { // whose features are not normalised
			for i := range got {
				got[i] *= float32(length / own)
			}
		}
		if c.Config.Decoder > 0 { // these networks are deep and random
			tolerance = 0.2
		}
		if off := distance(got, want) / length; !(off < tolerance) {
			t.Errorf("%s is off by %.3f of its length", name, off)
		}
	}
}

func TestIntegerWithStoredRanges(t *testing.T) {
	c := fromONNX(t, testonnx.Students["mobilenet"], true)
	if c.quantize(nil) == nil {
		t.Error("a student without ranges needs no images")
	}
	g := c.Network.Graph().Bind(c.State)
	g.Input.Mean, g.Input.Std = c.Config.Normalize.Mean, c.Config.Normalize.Std
	ranges, err := integer.Calibrate(g, c.images)
	check(t, err)
	for want, damaged := range map[string][]float32{"another network": ranges[2:], "not finite": slices.Repeat([]float32{float32(math.NaN())}, len(ranges))} {
		c.State.Ranges = damaged
		if err := c.quantize(nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
	c.State.Ranges = ranges
	check(t, c.quantize(nil))
	logits, features := c.config.Quantized.Integer().NewInterpreter().Run(c.images[0])
	grids, err := integer.Grids(g, integer.Config{Ranges: ranges})
	check(t, err)
	snapped := make([]float32, len(logits))
	if grids[g.Value(graph.Logits)].Out[0].Apply(snapped, logits); !slices.Equal(snapped, logits) {
		t.Errorf("the logits %v are not on their grid: %v", logits, snapped)
	}

	c.config.Confidence = &confidence.Record{Temperature: 0.25}
	check(t, c.quantize(c.images[:1]))
	if confidence.Divide(logits, c.config.Confidence); !slices.Equal(c.compute(t, export.Integer)[0], logits) {
		t.Error("a temperature or images change more than the scale of the logits")
	}
	check(t, c.withHead(t, "", "a", "b").quantize(c.images[:1]))
	if _, got := c.config.Quantized.Integer().NewInterpreter().Run(c.images[0]); !slices.Equal(got, features) {
		t.Error("a head changes the features")
	}
}

func TestIntegerFootprint(t *testing.T) {
	for _, architecture := range []string{"mobilenet_v3_small", "mobilenet_v4_conv_small", "resnet20"} {
		n, s, config := network(t, architecture, 2)
		config.Classes = []string{"a", strings.Repeat("b", 2000)}
		c := newChip(&trained.Model{Network: n, State: s, Config: config})
		check(t, c.quantize(c.images[:1]))
		files, _ := c.files(t, "micro")
		want, err := integer.Estimate(n.Graph(), classes.Task{}.Readout(config.Classes, nil))
		check(t, err)
		if size := len(files[0].Data); size > want.Flash || size < want.Flash-2000 || !bytes.Contains(files[1].Data, fmt.Appendf(nil, "ARENA_SIZE %d\n", want.RAM)) {
			t.Errorf("%s: %+v, but the file has %d bytes, and its header is\n%s", architecture, want, size, files[1].Data)
		}
		if alone, _ := c.files(t, "tflite"); !bytes.Equal(alone[0].Data, files[0].Data) {
			t.Errorf("%s: the files for tflite and micro differ", architecture)
		}
	}
}

// Resizing often gives a value halfway between two bytes. A run and its export must round those alike, or their scores differ.
func TestIntegerPixelsAreTheStudents(t *testing.T) {
	c := fromONNX(t, testonnx.Students["mobilenet"], true)
	image, by := make([]float32, 3*255), c.Config.Normalize
	for i := range image {
		image[i] = float32(((float64(i/3)+0.5)/255 - by.Mean[i%3]) / by.Std[i%3])
	}
	if got, want := c.Network.Integer(c.Config).Pixels(image), export.Pixels(image, c.Config); !bytes.Equal(got, want) {
		t.Errorf("the student sees %v, and its export %v", got, want)
	}
}
