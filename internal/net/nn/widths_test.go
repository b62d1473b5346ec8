package nn_test

import (
	"reflect"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// TestOwnWidthsChangeNothing also shows that each family lists its tensors in the order of its layers, which a cut relies on.
func TestOwnWidthsChangeNothing(t *testing.T) {
	for _, name := range arch.Names() {
		c := arch.Config{Architecture: name, Width: 1, Outputs: 3, Projection: 5, Size: 64, Channels: 3}
		whole, err := arch.New(c)
		if err != nil {
			t.Fatal(err)
		}
		var channels []int
		for _, o := range whole.Ops {
			if o.MixesChannels() {
				channels = append(channels, whole.Values[o.Out].C)
			}
		}
		c.Widths = arch.WidthsOf(channels)
		if same, err := arch.New(c); err != nil || !reflect.DeepEqual(same, whole) {
			t.Errorf("%s is another network with its own widths: %v", name, err)
		}
	}
}

func TestCutWidths(t *testing.T) {
	c := arch.Config{Architecture: "resnet20", Width: 1, Outputs: 3, Size: 32, Channels: 3, Widths: "8 4 8 0 0 12 8"}
	g, err := arch.New(c)
	if err != nil {
		t.Fatal(err)
	}
	var shapes [][]int
	for _, p := range g.Params {
		if p.Kind == graph.Weight && len(shapes) < 5 {
			shapes = append(shapes, p.Shape[:2])
		}
	}
	if want := [][]int{{8, 3}, {4, 8}, {8, 4}, {12, 8}, {8, 12}}; !reflect.DeepEqual(shapes, want) {
		t.Errorf("the first filters have the outputs and inputs %v, want %v", shapes, want)
	}
	for widths, want := range map[arch.Widths]string{
		"8 x": "integers", "17": "at most 16", "-1": "cannot have -1", "8 4 12": "do not fit together", "0": "in no residual branch",
	} {
		c.Widths = widths
		if _, err := arch.New(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", widths, err, want)
		}
	}
}
