package shrink

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// span is a run of a value's channels that come from one layer. Only a concatenation gives a value several.
type span struct {
	set      int // -1: the channels stay
	channels int // in the teacher
}

// reader is a dense layer that reads a set's channels, from one of its input channels on.
type reader struct{ op, first int }

// ties record which channels can only be cut together. A source is a value with channels of its own, such as a dense layer's output.
type ties struct {
	sources [][]int  // by value: those of its spans
	parent  []int    // by source: an earlier one that is tied to it, or itself
	held    []string // by root: why its channels stay; "": they need not
}

func (t ties) root(source int) int {
	for t.parent[source] != source {
		source = t.parent[source]
	}
	return source
}

// join ties the spans of two values to each other, one by one.
func (t ties) join(a, b int) {
	for i, source := range t.sources[a] {
		x, y := t.root(source), t.root(t.sources[b][i])
		t.parent[max(x, y)], t.held[min(x, y)] = min(x, y), cmp.Or(t.held[x], t.held[y])
	}
}

// hold keeps all channels of some values. The first reason that is given for a channel stands.
func (t ties) hold(why string, values ...int) {
	for _, v := range values {
		for _, source := range t.sources[v] {
			t.held[t.root(source)] = cmp.Or(t.held[t.root(source)], why)
		}
	}
}

// tie follows the channels through the network.
func (s *Survey) tie() ties {
	g, features := s.net, s.net.Value(graph.Pooled)
	t := ties{parent: subset.All(len(g.Values)), held: make([]string, len(g.Values))}
	for v := range g.Values {
		t.sources = append(t.sources, []int{v})
	}
	t.hold("are tied to the image's", 0)
	sameWidth := func(a, b int) bool { return g.Values[a].C == g.Values[b].C }
	for _, o := range g.Ops {
		first, last := o.In[0], o.In[len(o.In)-1]
		switch {
		case o.MixesChannels():
		case o.Type == graph.Concat:
			t.sources[o.Out] = nil
			for _, v := range o.In {
				t.sources[o.Out] = append(t.sources[o.Out], t.sources[v]...)
			}
		case channelwise(g, o) && slices.EqualFunc(t.sources[first], t.sources[last], sameWidth) && (o.Type != graph.Grouped || len(t.sources[first]) == 1):
			t.sources[o.Out] = t.sources[first]
			t.join(first, last)
		case o.Out == features:
			t.hold(makeFeatures, append([]int{o.Out}, o.In...)...)
		default:
			t.hold(fmt.Sprintf("cannot be followed through the operation %q", o.Type), append([]int{o.Out}, o.In...)...)
		}
	}
	if slices.Contains(s.fixed, features) || len(t.sources[features]) > 1 {
		t.hold(makeFeatures, features)
	}
	if last := g.Value(graph.FeatureMap); slices.Contains(s.fixed, last) {
		t.hold(makeFeatures, last)
	}
	t.hold("are outputs", s.fixed...)
	trunk, classifier := leadingTo(g, features), leadingTo(g, g.ValuesOf(graph.Logits)...)
	for _, o := range g.Ops {
		for _, v := range o.In {
			if trunk[o.Out] == 0 && (trunk[v] > 0 || classifier[o.Out] == 0) {
				t.hold("feed a head", v)
			}
		}
	}
	return t
}

const makeFeatures = "make the features"

// findSets finds the sets that can be cut, each value's spans, and why the other channels stay.
func (s *Survey) findSets() {
	g, t := s.net, s.tie()
	byRoot := s.candidates(t)
	numbers, features := slices.Repeat([]int{-1}, len(g.Values)), t.root(t.sources[g.Value(graph.Pooled)][0])
	for root, set := range byRoot {
		if set == nil || set.readers == nil && root != features {
			continue
		}
		set.widths = widths(len(set.order), set.unit)
		if slices.ContainsFunc(set.readers, func(r reader) bool { return flattening(g, g.Ops[r.op]) }) { // each channel has many weights, so part of a vector pays
			for w := set.widths[len(set.widths)-1] / 2; w > 1 && w%set.unit == 0 && 8*w >= len(set.order); w /= 2 {
				set.widths = append(set.widths, w)
			}
		}
		if len(set.widths) > 1 {
			numbers[root], s.sets = len(s.sets), append(s.sets, set)
		} else {
			t.held[root] = "are too few"
		}
	}
	s.spans, s.held = make([][]span, len(g.Values)), make([]string, len(g.Values))
	for v, sources := range t.sources {
		s.held[v] = t.held[t.root(v)]
		for _, source := range sources {
			s.spans[v] = append(s.spans[v], span{numbers[t.root(source)], g.Values[source].C})
		}
	}
}

// candidates returns a set without widths for each root that nothing holds.
func (s *Survey) candidates(t ties) []*channelSet {
	byRoot := make([]*channelSet, len(s.net.Values))
	for i, o := range s.net.Ops {
		for _, v := range []int{o.In[0], o.Out} {
			end := 0
			for _, source := range t.sources[v] {
				root, channels := t.root(source), s.net.Values[source].C
				if end += channels; t.held[root] != "" {
					continue
				}
				if byRoot[root] == nil {
					byRoot[root] = &channelSet{unit: 1, order: subset.All(channels)}
				}
				set := byRoot[root]
				if set.ops == nil || set.ops[len(set.ops)-1] != i {
					set.ops = append(set.ops, i)
				}
				if v != o.Out && o.MixesChannels() {
					set.readers = append(set.readers, reader{i, end - channels})
				} else if o.Type == graph.Grouped {
					set.unit = commonMultiple(set.unit, o.Weight.Shape[1])
				}
			}
		}
	}
	return byRoot
}

// flattening reports whether an operation is a dense layer on a flattened map, which a student has as a convolution over the whole map.
func flattening(g *graph.Graph, o graph.Op) bool {
	out := g.Values[o.Out]
	return o.Type == graph.Conv && o.Size > 1 && o.Pad+o.PadEnd == 0 && out.Len() == out.C
}

// featureSet is the number of the set that a backbone's features are, or -1 if the features stay.
func (s *Survey) featureSet() int { return s.spans[s.net.Value(graph.Pooled)][0].set }

// Uncut names the layers whose output channels no cut can remove, with the reasons. For each reason, the layers with the most weights come first.
func (s *Survey) Uncut() string {
	const most = 4 // names for one reason
	layers := slices.DeleteFunc(slices.Clone(s.net.Ops), func(o graph.Op) bool { return !o.Filters() || s.held[o.Out] == "" })
	slices.SortStableFunc(layers, func(a, b graph.Op) int { return cmp.Compare(b.Weight.Len, a.Weight.Len) })
	var reasons, parts []string
	names := map[string][]string{}
	for _, o := range layers {
		why := s.held[o.Out]
		if names[why] == nil {
			reasons = append(reasons, why)
		}
		if name := fmt.Sprintf("%.80s (%d)", o.Name, s.net.Values[o.Out].C); !slices.Contains(names[why], name) { // unflatten may have split the layer
			names[why] = append(names[why], name)
		}
	}
	for _, why := range reasons {
		list := strings.Join(names[why][:min(most, len(names[why]))], ", ")
		if more := len(names[why]) - most; more > 0 {
			list += fmt.Sprintf(" and %d more", more)
		}
		parts = append(parts, fmt.Sprintf("those of %s %s", list, why))
	}
	return "some channels cannot be cut: " + cmp.Or(strings.Join(parts, "; "), "those of the image")
}
