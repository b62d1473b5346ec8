package model_test

import (
	"errors"
	"image"
	"math"
	"reflect"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/tools/testdense"
)

func denseModel(t *testing.T) *model.Model {
	m, err := model.NewModel(testdense.Network(t, "masks"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func mapsOf(t *testing.T, m *model.Model, c model.StreamConfig, sizes ...image.Point) (all []*task.Map, err error) {
	var items []images.Item
	for _, size := range sizes {
		items = append(items, images.Of(size.String(), -1, testdense.Picture(t, size.X, size.Y)))
	}
	c.Dense = true
	err = m.Stream(t.Context(), images.FromItems(nil, items...), c, func(r model.Result) error {
		all = append(all, r.Dense)
		return nil
	})
	return all, err
}

// TestDenseShapes has more shapes than are kept.
func TestDenseShapes(t *testing.T) {
	sizes := []image.Point{{100, 75}, {1, 1}, {30, 60}, {50, 20}, {20, 50}, {90, 30}, {30, 90}, {400, 20}, {100, 75}}
	cells := []image.Point{{12, 8}, {8, 8}, {8, 16}, {20, 8}, {8, 20}, {24, 8}, {8, 24}, {160, 8}, {12, 8}}
	want, err := mapsOf(t, denseModel(t), model.StreamConfig{}, sizes...)
	if err != nil {
		t.Fatal(err)
	}
	for i, m := range want {
		if image.Pt(m.Width, m.Height) != sizes[i] || image.Pt(m.Columns, m.Rows) != cells[i] {
			t.Errorf("%v: %d x %d cells for %d x %d pixels", sizes[i], m.Columns, m.Rows, m.Width, m.Height)
		}
	}
	if got, err := mapsOf(t, denseModel(t), model.StreamConfig{Threads: 3, Batch: 4}, sizes...); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the maps depend on threads or batch: %v", err)
	}
	if _, err := mapsOf(t, denseModel(t), model.StreamConfig{}, image.Pt(5000, 1)); !errors.Is(err, model.ErrBroken) || !errors.Is(err, augment.ErrTooLarge) {
		t.Errorf("a sliver: %v", err)
	}
}

func TestTilesAgreeWithOnePass(t *testing.T) {
	const width, height = 1280, 64
	m := denseModel(t)
	tiled, err := mapsOf(t, m, model.StreamConfig{}, image.Pt(width, height))
	img, _ := augment.Decode(testdense.Picture(t, width, height), 3)
	n, _ := m.Network.At(height, width)
	whole, failed := n.NewInference(m.State, 1)
	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	defer whole.Close()
	values := make([]float32, len(img.Pix))
	for i, v := range img.Pix {
		values[i] = (float32(v)/255 - 0.5) / 0.25
	}
	_, want, err := whole.Run(values)
	var difference, length float64
	for i, z := range want {
		difference, length = math.Hypot(difference, float64(tiled[0].Values[i]-z)), math.Hypot(length, float64(z))
	}
	if err != nil || !(difference < 0.05*length) {
		t.Errorf("they differ by %v of %v; %v", difference, length, err)
	}
}

func TestDenseConfigMustAgree(t *testing.T) {
	for want, change := range map[string]func(*nn.ModelConfig){
		"boxes with these 2 classes need 6": func(c *nn.ModelConfig) { c.Task = "boxes" },
		"there is no decoder":               func(c *nn.ModelConfig) { c.Decoder = 0 },
		"the task is classes":               func(c *nn.ModelConfig) { c.Task = "" },
		"the same name":                     func(c *nn.ModelConfig) { c.Classes = []string{"a", "a"} },
	} {
		n, s, c := testdense.Network(t, "masks")
		change(&c)
		if _, err := model.NewModel(n, s, c); !errors.Is(err, model.ErrModel) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
