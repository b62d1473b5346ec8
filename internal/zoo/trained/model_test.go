package trained_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testsweep"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// network is one with weights, and its tensors as a file has them.
func network(t testing.TB, c arch.Config) (*nn.Network, *graph.State, *safetensors.File) {
	t.Helper()
	n, err := nn.New(c)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 3)
	return n, s, n.Export(s)
}

func write(t testing.TB, path string, f *safetensors.File) string {
	t.Helper()
	data, err := f.Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, path, data)
	return path
}

// mobile are variants of MobileNets.
var mobile = regexp.MustCompile(`^mobilenet.*_(cifar|tf)$`)

// small are the networks for the images of CIFAR.
var small = regexp.MustCompile(`_cifar$|^plain8$|^resnet(20|32|44|56|110)$`)

// TestEveryArchitectureIsRecognised: weights alone reveal the network, but for MobileNets' strides and padding, which do not show.
func TestEveryArchitectureIsRecognised(t *testing.T) {
	for _, name := range testsweep.Every(7, nn.Architectures()) {
		widths := []float64{0.125}
		if strings.HasPrefix(name, "mobilenet") && !mobile.MatchString(name) { // which round their channels
			widths = []float64{0.125, 0.35, 1}
		}
		for i, width := range widths {
			c := arch.Config{Architecture: name, Width: width, Outputs: 3 + i, Size: 224, Channels: 3 - 2*(i%2), Projection: 5 * (i % 2)}
			n, s, f := network(t, c)
			if mobile.MatchString(c.Architecture) {
				c.Architecture, _, _ = strings.Cut(strings.Replace(c.Architecture, "_cifar", "_tf", 1), "_tf")
			}
			if small.MatchString(c.Architecture) {
				c.Size = 32
			}
			if number, ok := strings.CutPrefix(name, "efficientnet_lite"); ok {
				c.Architecture, c.Size = strings.TrimSuffix(name, "_tf")+"_tf", []int{224, 240, 260, 300, 380}[number[0]-'0']
			}
			m, err := trained.Open(t.Context(), write(t, filepath.Join(t.TempDir(), "weights.bin"), f), weights.Options{})
			if err != nil {
				t.Errorf("%s of width %v: %v", name, width, err)
				continue
			}
			same, _, _ := network(t, m.Config.Config)
			if m.Config.Width = width; m.Config.Config != c || !slices.Equal(same.Params()[0].Shape, n.Params()[0].Shape) {
				t.Errorf("%+v is taken for %+v", c, m.Config.Config)
			}
			if !slices.Equal(m.State.Params, s.Params) || !slices.Equal(m.State.Buffers, s.Buffers) {
				t.Errorf("%s has other weights", name)
			}
		}
	}
}

// renamed is a file whose names were changed by pairs of pattern and replacement, each applied to all names.
func renamed(f *safetensors.File, pairs ...string) *safetensors.File {
	out := &safetensors.File{Tensors: slices.Clone(f.Tensors)}
	for i := range out.Tensors {
		for p := 0; p < len(pairs); p += 2 {
			out.Tensors[i].Name = regexp.MustCompile(pairs[p]).ReplaceAllString(out.Tensors[i].Name, pairs[p+1])
		}
	}
	return out
}

// timm gives MobileNetV2 the names that timm has for it.
func timm(f *safetensors.File) *safetensors.File {
	pairs := []string{
		`^features\.0\.0`, "conv_stem", `^features\.0\.1`, "bn1", `^features\.18\.0`, "conv_head", `^features\.18\.1`, "bn2",
		`^classifier\.1`, "classifier", `^features\.1\.conv\.0\.0`, "blocks.0.0.conv_dw", `^features\.1\.conv\.0\.1`, "blocks.0.0.bn1",
		`^features\.1\.conv\.1`, "blocks.0.0.conv_pw", `^features\.1\.conv\.2`, "blocks.0.0.bn2",
	}
	at := 2
	for stage, blocks := range []int{2, 3, 4, 3, 3, 1} {
		for b := range blocks {
			for theirs, ours := range map[string]string{
				"conv_pw": `0\.0`, "bn1": `0\.1`, "conv_dw": `1\.0`, "bn2": `1\.1`, "conv_pwl": "2", "bn3": "3",
			} {
				pairs = append(pairs, fmt.Sprintf(`^features\.%d\.conv\.%s\.`, at, ours), fmt.Sprintf("blocks.%d.%d.%s.", stage+1, b, theirs))
			}
			at++
		}
	}
	return renamed(f, pairs...)
}

// transformers gives a ResNet of two convolutions a block the names of Hugging Face's library.
func transformers(f *safetensors.File) *safetensors.File {
	pairs := []string{`^conv1`, "resnet.embedder.embedder.convolution", `^bn1`, "resnet.embedder.embedder.normalization", `^fc`, "classifier.1"}
	for stage := range 4 {
		begin, place := fmt.Sprintf(`^layer%d\.(\d)\.`, stage+1), fmt.Sprintf("resnet.encoder.stages.%d.layers.${1}.", stage)
		pairs = append(pairs, begin+`downsample\.0`, place+"shortcut.convolution", begin+`downsample\.1`, place+"shortcut.normalization",
			begin+"conv1", place+"layer.0.convolution", begin+"bn1", place+"layer.0.normalization",
			begin+"conv2", place+"layer.1.convolution", begin+"bn2", place+"layer.1.normalization")
	}
	return renamed(f, pairs...)
}

func TestNamesOfOthers(t *testing.T) {
	_, mobile, mobileFile := network(t, arch.Config{Architecture: "mobilenet_v2", Width: 0.35, Outputs: 4, Size: 64, Channels: 3})
	_, res, resFile := network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Outputs: 4, Size: 64, Channels: 3})
	for name, x := range map[string]struct {
		file *safetensors.File
		want *graph.State
	}{
		"timm":                       {timm(mobileFile), mobile},
		"transformers":               {transformers(resFile), res},
		"module.":                    {renamed(resFile, "^", "module."), res},
		"of all names":               {renamed(resFile, "^", "student.net."), res},
		"of the backbone":            {renamed(resFile, "^(conv|bn|layer)", "module.encoder.$1", "^fc", "module.fc"), res},
		"shortcut, linear":           {renamed(resFile, "downsample", "shortcut", "^fc", "linear"), res},
		"a classifier with a number": {renamed(resFile, "^fc", "fc.1"), res},
		"MobileNet in a wrapper":     {renamed(mobileFile, "^", "_orig_mod.module."), mobile},
	} {
		m, err := trained.Open(t.Context(), write(t, filepath.Join(t.TempDir(), "a.pt"), x.file), weights.Options{Size: 64})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if m.Config.Size != 64 || m.Config.Outputs != 4 || !slices.Equal(m.State.Params, x.want.Params) {
			t.Errorf("%s: other weights, or %+v", name, m.Config)
		}
	}
}

func TestConfigsOfOthers(t *testing.T) {
	_, _, f := network(t, arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	for text, want := range map[string]string{
		`{"size": 96, "classes": ["a", "b"]}`: "96 0 [a b] &{[0.485 0.456 0.406] [0.229 0.224 0.225]}",
		`{"architecture": "resnet10", "num_classes": 2, "pretrained_cfg": {"input_size": [3, 80, 80], "crop_pct": 0.875, "mean": [0.5, 0.5, 0.5], "std": [1, 1, 1]}}`: "80 91 [] &{[0.5 0.5 0.5] [1 1 1]}",
		`{"architectures": ["ResNetForImageClassification"], "model_type": "resnet", "id2label": {"1": "b", "0": "a"}}`:                                               "384 384 [a b] &{[0.5 0.5 0.5] [0.5 0.5 0.5]}",
	} {
		folder := t.TempDir()
		write(t, filepath.Join(folder, "model.safetensors"), f)
		testfile.Write(t, filepath.Join(folder, "config.json"), []byte(text))
		m, err := trained.Open(t.Context(), folder, weights.Options{})
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if got := fmt.Sprint(m.Config.Size, m.Config.Resize, m.Config.Classes, m.Config.Normalize); got != want || !m.Config.Rounded {
			t.Errorf("%s gives %s, want %s", text, got, want)
		}
	}
}

// TestWhatDoesNotFit: an error names ten tensors at most, and what the file holds.
func TestWhatDoesNotFit(t *testing.T) {
	_, _, f := network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	n, s, _ := network(t, arch.Config{Architecture: "resnet34", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	path := write(t, filepath.Join(t.TempDir(), "a.safetensors"), f)
	_, _, err := trained.Start(t.Context(), path, n, s, weights.Options{})
	if !errors.Is(err, nn.ErrWeights) || !strings.Contains(err.Error(), "a resnet18 of width 0.125, but the student is a resnet34") ||
		strings.Count(err.Error(), "layer") > 10 || !strings.Contains(err.Error(), "more") {
		t.Errorf("got %v", err)
	}
	n, s, _ = network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Outputs: 7, Size: 64, Channels: 3})
	n.Init(s, 4)
	own := slices.Clone(s.Params)
	_, notes, err := trained.Start(t.Context(), path, n, s, weights.Options{})
	if err != nil || len(notes) != 1 || !strings.Contains(notes[0], "fc (2 outputs, here 7)") {
		t.Errorf("notes %q, error %v", notes, err)
	}
	classifier := n.Params()[len(n.Params())-2].Offset
	if slices.Equal(s.Params[:classifier], own[:classifier]) || !slices.Equal(s.Params[classifier:], own[classifier:]) {
		t.Error("the classifier did not stay, or the rest did")
	}
}

// TestFolderAsBefore: a folder of Pupil's gives what nn.LoadFolder gives, and its digest.
func TestFolderAsBefore(t *testing.T) {
	const folder = "../../../deploy/examples/fashion-teacher"
	b := testbucket.Folder(t, folder)
	_, s, c, digest, err := nn.LoadFolder(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	m, err := trained.Open(t.Context(), folder, weights.Options{Size: 99})
	if err != nil {
		t.Fatal(err)
	}
	if m.Digest != digest || !reflect.DeepEqual(m.Config, c) || !reflect.DeepEqual(m.State, s) || len(m.Notes) > 0 {
		t.Errorf("digest %s, want %s; config %+v, want %+v; notes %q", m.Digest, digest, m.Config, c, m.Notes)
	}
}

func TestNothingThere(t *testing.T) {
	for _, place := range []string{t.TempDir(), filepath.Join(t.TempDir(), "none.pth"), filepath.Join(t.TempDir(), "none")} {
		if _, err := trained.Open(t.Context(), place, weights.Options{}); !errors.Is(err, storage.ErrNotFound) {
			t.Errorf("%s: got %v", place, err)
		}
	}
}
