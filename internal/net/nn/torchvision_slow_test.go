//go:build slow

package nn_test

import (
	"bufio"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/storage/safetensors"
)

// named is a tensor of a state_dict.
type named struct {
	name  string
	shape []int
}

// torchvisionNames reads what testdata/torchvision_names.py has written.
func torchvisionNames(t *testing.T) map[string][]named {
	t.Helper()
	f, err := os.Open("testdata/torchvision_names.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	networks, network := map[string][]named{}, ""
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) == 1 {
			network = fields[0]
			continue
		}
		x := named{name: fields[0]}
		for _, size := range fields[1:] {
			n, err := strconv.Atoi(size)
			if err != nil {
				t.Fatalf("%s: %v", lines.Text(), err)
			}
			x.shape = append(x.shape, n)
		}
		networks[network] = append(networks[network], x)
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return networks
}

// What leaves by Export has the names, the shapes and the order of torchvision's state_dict.
func TestNamesAndShapesAreTorchvisions(t *testing.T) {
	networks := torchvisionNames(t)
	if len(networks) != 7 {
		t.Fatalf("there are %d networks", len(networks))
	}
	for network, want := range networks {
		n := mustNew(t, arch.Config{Architecture: network, Width: 1, Outputs: 1000, Size: 224, Channels: 3})
		var got []named
		for _, x := range n.Export(n.NewState()).Tensors {
			if norm, counter := strings.CutSuffix(x.Name, "num_batches_tracked"); counter {
				if before := got[len(got)-1].name; x.DType != safetensors.I64 || len(x.Shape) != 0 || before != norm+"running_var" {
					t.Errorf("%s: %s %v %v after %s", network, x.Name, x.DType, x.Shape, before)
				}
				continue
			}
			got = append(got, named{x.Name, x.Shape})
		}
		if len(got) != len(want) {
			t.Errorf("%s has %d tensors, torchvision's %d", network, len(got), len(want))
			continue
		}
		for i, w := range want {
			if g := got[i]; g.name != w.name || !slices.Equal(g.shape, w.shape) {
				t.Errorf("%s: tensor %d is %s %v, torchvision's %s %v", network, i, g.name, g.shape, w.name, w.shape)
				break
			}
		}
	}
}
