package arch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sort"
	"strings"

	"pupil/internal/net/graph"
)

// Shapes are those of a file's tensors, by name.
type Shapes map[string][]int

// Match is what weights are.
type Match struct {
	Config                    // Size is the architecture's usual one
	Library Library           // whose names they have
	Prefix  string            // of those names
	Modules map[string]string // Pupil's names of the modules, by the file's without the prefix
	Epsilon float32           // that all batch norms were trained with, after Adapt; 0: each has its own
	Input   graph.Preparation // of the architecture, after Adapt

	// Strange are the layers of a classifier that the network does not have, and between which weights do not show what is computed.
	Strange []string

	family *family
}

var (
	// wrappers are prefixes that programs put before the names of single tensors.
	wrappers = regexp.MustCompile(`^((module|_orig_mod|backbone|encoder|model)\.)*`)

	// heads are the beginnings of names that a classifier may have.
	heads = regexp.MustCompile(`^(fc|linear|classifier|head|last_linear)\.`)
)

// Local is a tensor's name without the prefix. ok is false if it belongs to something else: another network, or the state of a loss.
func (m *Match) Local(name string) (local string, ok bool) {
	if local, ok = strings.CutPrefix(name, m.Prefix); ok {
		return local, true
	}
	local = wrappers.ReplaceAllString(name, "")
	return local, heads.MatchString(local) || strings.HasPrefix(local, "projection.")
}

// maxTensors bounds the search. A checkpoint of resnet110 with two more copies of its weights has 2,000.
const maxTensors = 1 << 15

// ErrNames says that no network has tensors with such names.
var ErrNames = errors.New("the tensors match no known network")

// Recognise finds the network whose graph has the weights of a file, in the names of some library. If there is none, the error says what differs
// from the nearest, and the Match has only a Prefix.
func Recognise(all Shapes) (*Match, error) {
	best, nearest, why := &Match{}, 0, ErrNames
	if len(all) > maxTensors {
		return best, fmt.Errorf("it has %d tensors; the limit is %d", len(all), maxTensors)
	}
	for _, f := range families {
		for _, n := range f.namings {
			root, _ := n.of(place{part: stem})
			m := &Match{Library: n.library, family: f}
			if !m.findPrefix(all, root+".weight") {
				continue
			}
			if channels := all[m.Prefix+root+".weight"][1]; channels != 1 && channels != 3 && m.Prefix == "" && nearest == 0 {
				why = fmt.Errorf("its first convolution takes %d channels, but images have 1 or 3", channels)
			}
			local := Shapes{}
			for name, shape := range all {
				if name, ok := m.Local(name); ok {
					local[name] = shape
				}
			}
			for _, c := range m.candidates(local, n, local[root+".weight"]) {
				same, err := c.match.compare(local, c.variant, n)
				if err == nil {
					return &c.match, nil
				}
				if same > nearest && (same > 1 || n.library != Sequential) {
					best.Prefix, nearest, why = m.Prefix, same, fmt.Errorf("its tensor names are those of %s, but it differs from the closest match, %s: %w", f.title, c.variant.name, err)
				}
			}
		}
	}
	return best, why
}

// findPrefix looks for the first convolution. The shortest prefix that it has is the network's.
func (m *Match) findPrefix(all Shapes, root string) (found bool) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		before, ok := strings.CutSuffix(name, root)
		if ok && len(all[name]) == 4 && (before == "" || strings.HasSuffix(before, ".")) && (!found || len(before) < len(m.Prefix)) {
			m.Prefix, found = before, true
		}
	}
	return found
}

type candidate struct {
	variant variant
	match   Match
}

// widths are those that a network with rounded channels may have, the common ones first: several can make the same channels.
var widths = func() (list []float64) {
	for _, parts := range []int{4, 20, 16, 100} {
		for i := range 4 * parts {
			list = append(list, float64(i+1)/float64(parts))
		}
	}
	return append([]float64{1}, list...)
}()

// candidates are the family's variants, each with the width at which it comes nearest, the common widths first.
func (m *Match) candidates(local Shapes, n naming, stem []int) (list []candidate) {
	for _, v := range m.family.variants {
		c := candidate{v, *m}
		c.match.Config = Config{Architecture: v.name, Width: 1, Size: v.input.Size, Channels: stem[1], Projection: dimension(local["projection.weight"], 0)}
		if v.stem > 0 {
			c.match.Width = float64(stem[0]) / v.stem
		}
		if c.match.Validate() != nil || !c.match.findClassifier(local, v, n) || c.match.Validate() != nil {
			continue
		}
		if v.stem == 0 {
			c.match.findWidth(local, v, n)
		}
		list = append(list, c)
	}
	slices.SortStableFunc(list, func(a, b candidate) int {
		return slices.Index(widths, a.match.Width) - slices.Index(widths, b.match.Width)
	})
	return list
}

// findWidth bisects: the number of channels grows with the width.
func (m *Match) findWidth(local Shapes, v variant, n naming) {
	excess := func(width float64) (outputs int) { // of the graph's channels over the file's
		m.Width = width
		g, _ := v.graph(m.Config, n) // findClassifier has built it
		for _, p := range g.Params {
			if shape := local[p.Name]; p.Kind == graph.Weight && shape != nil {
				outputs += p.Shape[0] - dimension(shape, 0)
			}
		}
		return outputs
	}
	if excess(1) == 0 {
		return
	}
	sorted := slices.Sorted(slices.Values(widths))
	first := sort.Search(len(sorted)-1, func(i int) bool { return excess(sorted[i]) >= 0 })
	last := max(first, sort.Search(len(sorted), func(i int) bool { return excess(sorted[i]) > 0 })-1)
	m.Width = widths[slices.IndexFunc(widths, func(w float64) bool { return w >= sorted[first] && w <= sorted[last] })]
}

func dimension(shape []int, i int) int {
	if i < len(shape) {
		return shape[i]
	}
	return 0
}

// findClassifier sets Outputs and Hidden, or Strange, and reports whether the variant can have its width.
func (m *Match) findClassifier(local Shapes, v variant, n naming) bool {
	c := m.Config
	for c.Outputs, c.Hidden = 1, 0; c.Hidden == 0 || c.Hidden == 1 && m.family.hidden; c.Hidden++ {
		g, err := v.graph(c, n)
		if err != nil {
			return false
		}
		var layers []string // from the last to the first
		for o := g.Maker(g.Value(graph.Logits)); o.Type == graph.Linear; o = g.Maker(o.In[0]) {
			layers = append(layers, o.Name)
		}
		layers = append(layers, m.family.classifier...)
		m.Strange = nil
		for _, name := range slices.Sorted(maps.Keys(local)) {
			behind := n.library == Sequential && behindResNet.MatchString(name)
			if layer, ok := weightOf(name); ok && (heads.MatchString(name) || behind || slices.Contains(layers, layer)) {
				m.Strange = append(m.Strange, layer)
			}
		}
		if given := m.Strange; len(layers) == 1 && len(given) == 1 && len(local[given[0]+".weight"]) == 2 && heads.MatchString(given[0]+".") {
			m.Modules, layers = map[string]string{layers[0]: given[0]}, given // whatever its name is
		}
		plain := !slices.ContainsFunc(m.Strange, func(layer string) bool { return local[layer+".weight"] == nil })
		if plain && slices.Equal(slices.Sorted(slices.Values(layers)), m.Strange) {
			m.Outputs, m.Hidden = dimension(local[layers[0]+".weight"], 0), c.Hidden*dimension(local[layers[len(layers)-1]+".weight"], 0)
			m.Strange = nil
			break
		}
	}
	return true
}

// weightOf returns the layer that a tensor is the weight of. With a weight norm, that is its direction, under PyTorch's old or new name.
func weightOf(tensor string) (layer string, ok bool) {
	for _, ending := range []string{".weight", ".weight_v", ".parametrizations.weight.original1"} {
		if layer, ok = strings.CutSuffix(tensor, ending); ok {
			break
		}
	}
	return layer, ok
}

// compare counts the tensors that a variant and a file have in common. If all match, it sets Modules. Otherwise the error names a tensor that differs.
func (m *Match) compare(local Shapes, v variant, n naming) (same int, err error) {
	theirs, _ := v.graph(m.Config, n) // findClassifier has built it
	module := func(p *graph.Param) string { return cmp.Or(m.Modules[moduleOf(p.Name)], moduleOf(p.Name)) }
	known := map[string]bool{}
	for _, p := range slices.Backward(theirs.Params) {
		name := module(p) + ".weight"
		known[name] = true
		if p.Kind != graph.Weight {
			continue
		}
		switch shape := local[name]; {
		case shape == nil:
			err = fmt.Errorf("%s is missing", name)
		case !slices.Equal(shape, p.Shape) && !slices.Equal(pointwise(shape), p.Shape):
			err = fmt.Errorf("%s is %v, not %v", name, shape, p.Shape)
		default:
			same++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(local)) {
		if err == nil && len(local[name]) == 4 && !known[name] && !m.IsStrange(name) {
			err = fmt.Errorf("it also has %.80s", name)
		}
	}
	if err != nil {
		return same, err
	}
	ours, _ := v.graph(m.Config, m.family.namings[0])
	modules := map[string]string{}
	for i, p := range ours.Params {
		modules[module(theirs.Params[i])] = moduleOf(p.Name)
	}
	m.Modules = modules
	return same, nil
}

// pointwise is the shape of a linear layer that is written as a convolution of 1 x 1; other shapes stay.
func pointwise(shape []int) []int {
	if len(shape) == 4 && shape[2] == 1 && shape[3] == 1 {
		return shape[:2:2]
	}
	return shape
}

func moduleOf(tensor string) string { return tensor[:max(0, strings.LastIndex(tensor, "."))] }

// IsStrange reports whether a tensor, by its local name, is one of a Strange layer.
func (m *Match) IsStrange(name string) bool {
	return slices.Contains(m.Strange, strings.TrimSuffix(moduleOf(name), ".parametrizations.weight"))
}

// Rename returns Pupil's name and shape of a tensor, from its local name.
func (m *Match) Rename(name string, shape []int) (string, []int) {
	if ours, ok := m.Modules[moduleOf(name)]; ok {
		if name = ours + name[len(moduleOf(name)):]; heads.MatchString(name) {
			shape = pointwise(shape)
		}
	}
	return name, shape
}
