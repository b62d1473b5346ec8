package annotation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/assume"
	"pupil/internal/data/target"
)

// legend says which class each value of some masks stands for. The name "" means unknown.
type legend struct {
	kind     string // for people
	classes  []string
	byIndex  map[int]string // nil if the colours count
	byColour map[colour]string
	clear    string // the class of transparent pixels
}

// vocVoid is the colour of the index 255 in Pascal VOC's palette.
var vocVoid = colour{224, 224, 192}

const (
	object    = "object"
	twoValues = "of two values"
)

// inventory is the opaque values of some masks.
type inventory struct {
	indices   map[int]*survey // the first mask with each
	colours   []colour
	indexed   bool // each value has an index, and each index one colour
	coloured  bool // some value is not grey
	clear     bool // some pixels are transparent
	together  bool // some mask has both 1 and 255
	firstJPEG *survey
}

func takeInventory(masks []*survey) *inventory {
	n := &inventory{indices: map[int]*survey{}, indexed: true}
	palette, seen := map[int32]colour{}, map[colour]bool{}
	for _, soft := range []bool{false, true} { // exact colours come first, so that the others can join them
		for _, m := range masks {
			if m.soft != soft {
				continue
			}
			if m.lossy && n.firstJPEG == nil {
				n.firstJPEG = m
			}
			has := func(index int32) bool {
				return slices.ContainsFunc(m.values, func(v value) bool { return v.index == index })
			}
			n.together = n.together || has(1) && has(255)
			for k, v := range m.values {
				if v.clear {
					n.clear = true
					continue
				}
				if soft {
					v = colourValue(n.settled(v.colour))
					m.meant[k] = v
				}
				if other, met := palette[v.index]; v.index < 0 || met && other != v.colour {
					n.indexed = false
				}
				palette[v.index], n.coloured = v.colour, n.coloured || !v.colour.grey()
				if n.indices[int(v.index)] == nil {
					n.indices[int(v.index)] = m
				}
				if !seen[v.colour] {
					seen[v.colour], n.colours = true, append(n.colours, v.colour)
				}
			}
		}
	}
	return n
}

// settled returns the colour that an inexact one was meant to be.
func (n *inventory) settled(c colour) colour {
	if near, ok := nearest(c, n.colours); ok {
		return near
	}
	for i, v := range c {
		if v < 8 {
			c[i] = 0
		} else if v >= 248 {
			c[i] = 255
		}
	}
	return c
}

func nearest(c colour, among []colour) (found colour, ok bool) {
	reach := tolerance / 2
	for _, other := range among {
		if d := c.distance(other); d < reach {
			found, reach, ok = other, d, true
		}
	}
	return found, ok
}

func sortColours(colours []colour) []colour {
	return slices.SortedFunc(slices.Values(colours), func(a, b colour) int { return slices.Compare(a[:], b[:]) })
}

// newLegend decides what the values of some masks mean. list may be nil.
func newLegend(masks []*survey, list *classList, assumed assume.Set, r *remarks) (l *legend, err error) {
	n := takeInventory(masks)
	if list != nil && n.indexed {
		list = list.forValues(slices.DeleteFunc(slices.Sorted(maps.Keys(n.indices)), func(index int) bool { return index == 0 || index == target.Unknown }))
		list, assumed.Strokes = n.countedFromOne(list, assumed, r)
	}
	switch {
	case list != nil && len(list.colours) > 0 && (!n.indexed || n.listedIn(list)):
		l, err = listedColours(n, list)
	case !n.indexed:
		l, err = ownColours(n, list, r)
	case list == nil:
		l = ownIndices(n, r)
	default:
		l, err = listedIndices(n, list, r)
	}
	if err != nil {
		return nil, err
	}
	if l.kind == twoValues && n.indices[1] != nil && n.indices[255] != nil {
		r.say("some masks mark the object with 1 and others with 255, and both are read as %s", l.classes[1])
	}
	l.classes = slices.DeleteFunc(distinct(l.classes), unknownName.MatchString)
	if assumed.Strokes {
		l.unpaint()
	} else if !assumed.Background && (list == nil || list.names[0] == "") && len(l.classes) > 2 {
		hintAtStrokes(masks, r)
	}
	if n.clear && len(n.colours) == 1 && n.colours[0] != (colour{}) && len(l.classes) == 2 || n.clear && len(l.classes) == 1 { // a cut-out
		if !slices.ContainsFunc(l.classes, target.IsBackground) {
			l.classes = slices.Insert(l.classes, 0, background)
		}
		l.clear = l.classes[slices.IndexFunc(l.classes, target.IsBackground)]
	} else if n.clear {
		r.say("transparent pixels of the masks are unknown")
	}
	return l, nil
}

// countedFromOne shifts a list that has no name for 0, where that is clear or the user says what 0 is. It also returns whether 0 is unpainted.
func (n *inventory) countedFromOne(list *classList, assumed assume.Set, r *remarks) (_ *classList, strokes bool) {
	names := list.ordered()
	if len(list.colours) > 0 || list.names[0] == "" || list.names[len(names)-1] == "" {
		return list, assumed.Strokes
	}
	beyond := n.indices[len(names)] != nil && !n.binary()
	switch {
	case assumed.Strokes && (beyond || !target.IsBackground(names[0]) && !unknownName.MatchString(names[0])), assumed.Background && beyond:
	case beyond && slices.ContainsFunc(names, target.IsBackground):
		assumed.Strokes = true
		r.say("the classes of %s count from 1 and include the background, so 0 is unpainted, and unknown; to learn it as background, pass --assume background", list)
	default:
		return list, assumed.Strokes
	}
	shifted := &classList{file: list.file, names: map[int]string{}}
	for i, name := range names {
		shifted.names[i+1] = name
	}
	return shifted, assumed.Strokes
}

// unpaint makes 0 and black unknown.
func (l *legend) unpaint() {
	zero := cmp.Or(l.byIndex[0], l.byColour[colour{}])
	l.byIndex, l.byColour = maps.Clone(l.byIndex), maps.Clone(l.byColour)
	if l.byIndex != nil {
		l.byIndex[0] = ""
	} else {
		l.byColour[colour{}] = ""
	}
	if !slices.Contains(slices.Concat(slices.Collect(maps.Values(l.byIndex)), slices.Collect(maps.Values(l.byColour))), zero) {
		l.classes = slices.DeleteFunc(l.classes, func(class string) bool { return class == zero })
	}
}

// hintAtStrokes notes masks that are nearly all 0. Lanes and cracks look like strokes, so only the user can tell.
func hintAtStrokes(masks []*survey, r *remarks) {
	share := 0.0
	for _, m := range masks {
		share += m.black / float64(len(masks))
	}
	if share >= 0.8 {
		r.say("%.0f%% of the masks' pixels are 0, which is learned as a class; if these are strokes and 0 is unpainted, pass --assume strokes to leave it unknown",
			100*share)
	}
}

// listedIn reports whether values that have an index too are better read by a list's colours. A palette may be there only to be seen.
func (n *inventory) listedIn(list *classList) bool {
	return !slices.ContainsFunc(n.colours, func(c colour) bool { return list.colours[c] == "" && c != vocVoid })
}

func listedColours(n *inventory, list *classList) (*legend, error) {
	l := &legend{kind: "in colours", classes: list.ordered(), byColour: map[colour]string{vocVoid: ""}}
	maps.Copy(l.byColour, list.colours)
	listed := slices.Collect(maps.Keys(list.colours))
	others := slices.DeleteFunc(slices.Clone(n.colours), func(c colour) bool { return c == colour{} })
	if len(others) > 0 && !slices.ContainsFunc(others, func(c colour) bool { _, ok := nearest(c, listed); return ok }) {
		return nil, fmt.Errorf("the masks have colours such as %d,%d,%d, but %s has none of them; correct it", others[0][0], others[0][1], others[0][2], list)
	}
	return l, nil
}

// ownColours names classes after their colours. Black is the background.
func ownColours(n *inventory, list *classList, r *remarks) (*legend, error) {
	const advice = "add a labelmap.txt with a line such as leaf:0,176,0:: for each"
	l := &legend{kind: "in colours", byColour: map[colour]string{vocVoid: ""}}
	colours := sortColours(slices.DeleteFunc(slices.Clone(n.colours), func(c colour) bool { return c == vocVoid }))
	for _, c := range colours {
		l.classes = append(l.classes, "colour-"+c.String()[1:])
	}
	binary := len(colours) == 2 && colours[0] == colour{}
	switch {
	case list != nil && binary && len(list.names) <= 2:
		l.classes = binaryNames(list)
	case list != nil && !slices.ContainsFunc(list.ordered(), func(name string) bool { return strings.HasPrefix(name, "colour-") }):
		return nil, fmt.Errorf("the masks have %s, and it is unclear which is which of %s; %s", plural.Count(len(colours), "colour"), list, advice)
	case len(colours) > 0 && colours[0] == colour{}:
		l.classes[0] = background
		fallthrough
	default:
		r.say("the classes are named after their colours; to name them, %s", advice)
	}
	for i, c := range colours {
		l.byColour[c] = l.classes[i]
	}
	return l, nil
}

func binaryNames(list *classList) []string {
	if names := list.ordered(); len(names) == 2 {
		return names
	}
	return append([]string{background}, list.ordered()...)
}

// binary reports whether each mask has 0 and one other index at most, which is 1 or 255.
func (n *inventory) binary() bool {
	return !n.together && !slices.ContainsFunc(slices.Collect(maps.Keys(n.indices)), func(index int) bool { return index > 1 && index != 255 })
}

// levels reports whether the values are spread out to be seen, as 0, 128 and 255 are. Then 255 is a class like the others.
func (n *inventory) levels() bool {
	sorted := slices.Sorted(maps.Keys(n.indices))
	for i := 1; i < len(sorted); i++ {
		if sorted[i]-sorted[i-1] < 16 {
			return false
		}
	}
	return !n.coloured && len(sorted) > 1
}

func binaryLegend(names []string) *legend {
	return &legend{kind: twoValues, classes: names, byIndex: map[int]string{0: names[0], 1: names[1], 255: names[1]}}
}

// ownIndices names classes after their indices.
func ownIndices(n *inventory, r *remarks) *legend {
	r.say("the masks' classes have no names; to name them, add a classes.txt with one on each line, starting with that of 0")
	if n.binary() {
		return binaryLegend([]string{background, object})
	}
	l := &legend{kind: "as indices", byIndex: map[int]string{}}
	for _, index := range slices.Sorted(maps.Keys(n.indices)) {
		if index != target.Unknown || n.levels() {
			l.byIndex[index], l.classes = strconv.Itoa(index), append(l.classes, strconv.Itoa(index))
		}
	}
	return l
}

func listedIndices(n *inventory, list *classList, r *remarks) (*legend, error) {
	l := &legend{kind: "as indices", classes: list.ordered(), byIndex: list.names}
	indices := slices.Sorted(maps.Keys(n.indices))
	stray := slices.IndexFunc(indices, func(index int) bool { return list.names[index] == "" && index != target.Unknown })
	switch {
	case n.binary() && len(list.names) <= 2 && list.names[target.Unknown] == "" && list.names[2] == "":
		return binaryLegend(binaryNames(list)), nil
	case stray >= 0 && n.levels() && len(indices) == len(list.names):
		l.kind, l.byIndex = "as grey levels", map[int]string{}
		for i, index := range indices {
			l.byIndex[index] = l.classes[i]
		}
		if !slices.EqualFunc(indices, l.classes, func(index int, name string) bool { return name == strconv.Itoa(index) }) {
			r.say("the grey levels %s are read as the classes of %s, in that order", strings.Trim(fmt.Sprint(indices), "[]"), list)
		}
	case n.firstJPEG != nil:
		return nil, errLossyIndices(n.firstJPEG.file)
	case stray == 0 && indices[0] == 0 && !slices.ContainsFunc(indices[1:], func(index int) bool { return list.names[index] == "" && index != target.Unknown }):
		l.classes, l.byIndex = withBackground(l.classes), maps.Clone(list.names) // the list starts at 1
		l.byIndex[0] = l.classes[0]
	case stray >= 0:
		return nil, fmt.Errorf("%s has the value %d, which is not among the %s of %s, counted from 0; add a name for it, or \"unknown\" to ignore it; "+
			"if the names count from 1, say what 0 is with --assume background, or --assume strokes if it is unpainted",
			n.indices[indices[stray]].file, indices[stray], plural.Count(len(list.names), "class"), list)
	}
	return l, nil
}

// class returns the class of a value, and whether the legend has the value at all.
func (l *legend) class(v value, soft bool) (name string, listed bool) {
	switch {
	case v.clear && (l.clear != "" || l.byIndex == nil):
		return l.clear, true
	case l.byIndex != nil:
		return l.byIndex[int(v.index)], true
	case soft:
		if near, ok := nearest(v.colour, sortColours(slices.Collect(maps.Keys(l.byColour)))); ok {
			v.colour = near
		}
	}
	name, listed = l.byColour[v.colour]
	return name, listed
}
