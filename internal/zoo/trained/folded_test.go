package trained_test

import (
	"maps"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/worker/export"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// studentFolder has one of testonnx.Students.
func studentFolder(t *testing.T, name string) string {
	keys := halves + `, "outputs": 10`
	switch name {
	case "face":
		keys = `"normalize": {"mean": [0, 0, 0], "std": [0.00392157, 0.00392157, 0.00392157]}, "bgr": true, ` + points
	case "mobile face":
		keys = `"normalize": {"mean": [0.4, 0.5, 0.6], "std": [0.2, 0.3, 0.4]}, "bgr": true, ` + points
	}
	return folderWith(t, onnxFiles(testonnx.Students[name], testonnx.Size, "", keys))
}

func mustFold(t *testing.T, folder string) *trained.Model {
	t.Helper()
	m, err := mustOpen(t, folder, weights.Options{}).Folded()
	check(t, err)
	return m
}

// foldable are the folders of all test networks that can be trained, by name.
func foldable(t *testing.T) map[string]string {
	folders := map[string]string{}
	for name := range testonnx.Students {
		folders[name] = studentFolder(t, name)
	}
	files, _ := filepath.Glob(filepath.Join(exports(t), "*", "*", "model.onnx")) // TestExporters counts them
	for _, file := range files {
		folder := filepath.Dir(file)
		name := filepath.Base(filepath.Dir(folder)) + "/" + filepath.Base(folder)
		if !strings.HasSuffix(name, "optimum") {
			testfile.Write(t, filepath.Join(folder, "config.json"), []byte("{"+halves+"}"))
		}
		if !untrainable.MatchString(name) {
			folders[name] = folder
		}
	}
	return folders
}

var untrainable = regexp.MustCompile(`gem-|-tanh|-layernorm`)

func exportConfig(m *trained.Model) export.Config {
	return export.Config{Model: m.Config, Student: "digest", Fold: true, Own: m.Config.Outputs > 0}
}

func TestFoldedArchitectures(t *testing.T) {
	for _, c := range []arch.Config{
		{Architecture: "resnet18", Outputs: 5, Projection: 7}, {Architecture: "mobilenet_v3_small", Outputs: 5}, {Architecture: "plain8", Projection: 7, Embedding: true},
	} {
		c.Width, c.Size, c.Channels = 0.25, 32, 3
		n, err := nn.New(c)
		check(t, err)
		m := &trained.Model{Network: n, State: n.NewState(), Config: nn.ModelConfig{Config: c}}
		n.Init(m.State, 1)
		folded, err := m.Folded()
		check(t, err)
		if got, want := outputsOf(t, folded.Network, folded.State, false), outputsOf(t, n, m.State, false); !alike(got, want) {
			t.Errorf("%s: got %v, want %v", c.Architecture, got, want)
		}
	}
}

func TestFoldedSaysWhatIsLacking(t *testing.T) {
	open := func(build func(b *testonnx.Builder, x string) []string) (*trained.Model, error) {
		return mustOpen(t, folderWith(t, onnxFiles(func(b *testonnx.Builder) []string {
			return build(b, b.Conv(testonnx.Input, 3, 8, 3, 2, 1))
		}, 8, "", halves)), weights.Options{}).Folded()
	}
	_, err := open(func(b *testonnx.Builder, x string) []string {
		return []string{b.Op("GlobalAveragePool", b.Op("Tanh", b.Op("Gelu", x)))}
	})
	if err == nil || !regexp.MustCompile(`no backward pass for "GELU" \(in .+\), "tanh" \(in `).MatchString(err.Error()) {
		t.Errorf("got %v", err)
	}
	m, err := open(func(b *testonnx.Builder, x string) []string {
		return append(b.Node("Relu", nil, []string{x}, "early"), b.Op("GlobalAveragePool", b.Conv(x, 8, 64, 1, 1, 1)))
	})
	if check(t, err); len(m.Notes) != 1 || !strings.HasSuffix(m.Notes[0], "logits: early") {
		t.Errorf("got the notes %q", m.Notes)
	}
}

// lane trains a model on fixed images, with a loss that is linear in its last output.
type lane struct {
	*train.Training
	images, gradients, output []float32
	loss                      float64
	order                     []int
}

func newLane(t *testing.T, m *trained.Model, threads, freeze int) *lane {
	const batch = 3
	l, r := &lane{gradients: make([]float32, len(m.State.Params))}, random.New(random.PurposeTest, 1)
	for range batch * m.Config.Size * m.Config.Size * 3 {
		l.images = append(l.images, float32((r.Uniform(0, 1)-m.Config.Normalize.Mean[0])/m.Config.Normalize.Std[0]))
	}
	c := train.Config{Batch: batch, Freeze: freeze, Outputs: []graph.Output{graph.Pooled}, Gradients: l.gradients, Places: make(chan struct{}, threads-1)}
	if m.Config.Outputs > 0 {
		c.Outputs[0] = graph.Logits
	}
	c.OnGradient = func(param int) { l.order = append(l.order, param) }
	c.Loss = func(y, gradients [][]float32) (float64, error) {
		l.loss, l.order, l.output = 0, nil, slices.Clone(y[0])
		for i, v := range y[0] {
			gradients[0][i] = float32(i%7) - 2.5
			l.loss += float64(v) * float64(gradients[0][i])
		}
		return l.loss, nil
	}
	var err error
	l.Training, err = train.New(m.Network.Graph(), m.State, c)
	check(t, err)
	check(t, l.Run(l.images))
	return l
}

// Each tensor moves along a random direction with its gradient's signs, so that rounding and the activations' kinks count for little.
func TestFoldedGradientsAreCentralDifferences(t *testing.T) {
	for name := range testonnx.Students {
		t.Run(name, func(t *testing.T) {
			m := mustFold(t, studentFolder(t, name))
			l, r := newLane(t, m, 1, 0), random.New(random.PurposeTest, 2)
			inference, err := m.Network.NewInference(m.State, 3)
			check(t, err)
			features, logits, err := inference.Run(l.images)
			if check(t, err); !alike(features, l.output) && !alike(logits, l.output) {
				t.Fatal("training and inference have different outputs")
			}
			if slices.Reverse(l.order); len(l.order) != len(m.Network.Params()) || !slices.IsSorted(l.order) {
				t.Errorf("the gradients come in the reverse of %v", l.order)
			}
			gradients := slices.Clone(l.gradients)
			for i, p := range m.Network.Params() {
				values, gradient := m.State.Params[p.Offset:][:p.Len], gradients[p.Offset:][:p.Len]
				if name == "face" && i < 2 {
					if slices.Max(gradient) != 0 || slices.Min(gradient) != 0 {
						t.Errorf("%s normalises the pixels, but learns", p.Name)
					}
					continue
				}
				kept, steps, got, want := slices.Clone(values), make([]float64, p.Len), 0.0, 0.0
				for k, g := range gradient {
					steps[k] = math.Copysign(r.Uniform(0, 2e-3/math.Sqrt(float64(p.Len))), float64(g))
					got += steps[k] * float64(g)
				}
				for _, sign := range []float64{1, -1} {
					for k, step := range steps {
						values[k] = kept[k] + float32(sign*step)
					}
					check(t, l.Run(l.images))
					want += sign * l.loss / 2
				}
				if copy(values, kept); !(math.Abs(got-want) <= 0.02*want+1e-5) {
					t.Errorf("%s: the gradient predicts %.4g, but the loss changes by %.4g", p.Name, got, want)
				}
			}
		})
	}
}

func TestFoldedGradientsWithOtherThreadsKernelsAndStages(t *testing.T) {
	best, class := kernel.Name(), kernel.Class()
	defer func() { check(t, kernel.Select(best)) }()
	for _, name := range slices.Sorted(maps.Keys(testonnx.Students)) {
		check(t, kernel.Select(best))
		m := mustFold(t, studentFolder(t, name))
		want := newLane(t, m, 1, 0).gradients
		if stage, err := m.Network.Graph().Stages(1); err == nil {
			frozen := 0
			for _, o := range stage {
				frozen += m.Network.Graph().Outline(o).Parameters
			}
			if !alike(newLane(t, m, 1, 1).gradients, append(make([]float32, frozen), want[frozen:]...)) {
				t.Errorf("%s: a frozen stage learns, or changes the later gradients", name)
			}
		}
		for _, set := range []string{"generic", "avx2", best} {
			if kernel.Select(set) != nil { // this processor lacks it
				continue
			}
			if got := newLane(t, m, 3, 0).gradients; !alike(got, want) || kernel.Class() == class && !slices.Equal(got, want) {
				t.Errorf("%s: three threads with %s give other gradients", name, set)
			}
		}
	}
}

// Whichever number of a student's graph is changed, it is refused or it runs.
func TestDamagedListing(t *testing.T) {
	c, refused := mustFold(t, studentFolder(t, "branches")).Config.Config, 0
	text := string(c.Listing)
	for _, at := range regexp.MustCompile(`-?\d+`).FindAllStringIndex(text[:strings.Index(text, `"interface"`)], -1) {
		for _, number := range []string{"-1", "0", "2", "40", "2000000000"} {
			c.Listing = arch.Listing(text[:at[0]] + number + text[at[1]:])
			if n, err := nn.New(c); err != nil {
				refused++
			} else if got := outputsOf(t, n, n.NewState(), false); len(got) != n.Features()+c.Outputs {
				t.Errorf("%d outputs of %s", len(got), c.Listing)
			}
		}
	}
	if refused == 0 {
		t.Error("nothing was refused")
	}
}
