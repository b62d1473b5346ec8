package annotation

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"pupil/internal/data/target"
)

// survey is what a first look at a mask shows.
type survey struct {
	file        File
	values      []value // that stand for classes
	meant       []value // the same as all masks have them, which differs if this one is soft
	soft, lossy bool
	predicted   bool
	legend      *legend
	black       float64 // its share of pixels that are 0
}

// readMasks decodes each mask twice, so that none has to stay in memory while the others show what the values mean.
func (s *Set) readMasks(ctx context.Context, out *Labels, given []string) error {
	surveys, lists := make([]*survey, len(s.images)), make([]*classList, len(s.images))
	named := listOf(given)
	for i, f := range s.masks {
		if lists[i] = s.listFor(f); lists[i] == nil && len(given) > 0 {
			lists[i] = named
		}
	}
	err := each(ctx, s.masks, func(i int) { surveys[i], out.Images[i].Fault = surveyMask(ctx, s.masks[i], lists[i]) })
	if err != nil {
		return err
	}
	if err := s.findLegends(out, surveys, lists); err != nil {
		return err
	}
	if len(given) > 0 {
		s.noteUnchosen(out.Classes, given)
		out.Classes = given
	}
	if err := checkClasses(target.Masks, out.Classes); err != nil {
		return err
	}
	return each(ctx, s.masks, func(i int) {
		if surveys[i] != nil {
			out.Images[i].Predicted = surveys[i].predicted
			out.Images[i].Target, out.Images[i].Fault = s.readMask(ctx, s.images[i], surveys[i], out.Classes)
		}
	})
}

func surveyMask(ctx context.Context, f File, list *classList) (*survey, error) {
	r, err := readRaster(ctx, f)
	if err != nil {
		return nil, err
	}
	listed := 0
	if list != nil {
		listed = len(list.names)
	}
	values, soft := r.principal(listed)
	switch {
	case values == nil:
		return nil, fmt.Errorf("%s has too many colours for a mask; save it as a PNG with one value for each class", f)
	case r.lossy && len(values) == 1 && values[0].colour.distance(colour{}) <= tolerance && slices.ContainsFunc(r.values, func(v value) bool { return v != values[0] }):
		return nil, errLossyIndices(f)
	}
	m := &survey{file: f, values: values, meant: slices.Clone(values), soft: soft, lossy: r.lossy, predicted: r.predicted}
	for _, v := range r.values {
		if v.index == 0 {
			m.black++
		}
	}
	m.black /= float64(len(r.values))
	return m, nil
}

func errLossyIndices(f File) error {
	return fmt.Errorf("%s is a JPEG, which does not keep the numbers of classes; export the masks again as PNG", f)
}

// findLegends gives a legend to the masks of each list of classes, and sets the classes and the format.
func (s *Set) findLegends(out *Labels, surveys []*survey, lists []*classList) error {
	var classes []string
	groups, first := map[string][]*survey{}, map[string]*classList{} // by a list's content
	var keys []string
	keyOf := map[*classList]string{nil: ""}
	for i, m := range surveys {
		if m == nil {
			continue
		}
		l := lists[i]
		key, known := keyOf[l]
		if !known {
			if l.fault != nil {
				return l.fault
			}
			key = fmt.Sprint(l.names, l.lines, l.colours)
			keyOf[l] = key
			s.use(l.file)
		}
		if groups[key] == nil {
			keys, first[key] = append(keys, key), l
		}
		groups[key] = append(groups[key], m)
	}
	for _, key := range keys {
		l, err := newLegend(groups[key], first[key], s.assume, s.remarks)
		if err != nil {
			return err
		}
		for _, m := range groups[key] {
			m.legend = l
		}
		if classes, out.Format = append(classes, l.classes...), "masks "+l.kind; first[key] == nil {
			out.Unnamed = append(out.Unnamed, l.classes...)
		} else if first[key].file.Folder != nil {
			out.Format += ", named by " + path.Base(first[key].file.Path)
		}
	}
	out.Classes = distinct(classes)
	return nil
}

func (s *Set) use(f File) {
	if f.Folder != nil {
		s.used = append(s.used, f)
	}
}

func (s *Set) noteUnchosen(found, given []string) {
	chosen := numbers(given)
	for _, class := range found {
		if _, ok := chosen[class]; !ok {
			s.remarks.add(unchosenClass, class)
		}
	}
}

func numbers(classes []string) map[string]int {
	number := make(map[string]int, len(classes))
	for i, class := range classes {
		number[class] = i
	}
	return number
}

func (s *Set) readMask(ctx context.Context, image File, m *survey, classes []string) (string, error) {
	r, err := readRaster(ctx, m.file)
	if err != nil {
		return "", err
	}
	number, table := numbers(classes), map[value]uint8{}
	for i, v := range m.values {
		table[v] = target.Unknown
		name, listed := m.legend.class(m.meant[i], m.soft)
		if k, ok := number[name]; ok {
			table[v] = uint8(k)
		} else if !listed {
			s.remarks.add(unlisted, fmt.Sprintf("%s in %s", v.colour, m.file))
		}
	}
	if m.soft {
		s.remarks.add(softEdges, m.file.String())
	}
	mask, err := s.fitted(ctx, image, r.orientation.mask(r.classify(table, classes)), r, m.file)
	if err != nil {
		return "", err
	}
	return encodeMask(mask), nil
}

// fitted checks that the mask in a file has its image's proportions, and turns it with the image where it was drawn on the stored pixels.
func (s *Set) fitted(ctx context.Context, image File, mask target.Mask, r *raster, file File) (target.Mask, error) {
	f, ok := frameOf(ctx, image)
	if !ok {
		return mask, nil
	}
	width, height := r.upright()
	turn, err := f.fit(width, height, file.String(), s.remarks)
	if err != nil {
		return target.Mask{}, err
	}
	return turn.mask(mask), nil
}

// encodeMask returns "" if no pixel is known.
func encodeMask(m target.Mask) string {
	if !slices.ContainsFunc(m.Pixels, func(class uint8) bool { return class != target.Unknown }) {
		return ""
	}
	return m.Encode()
}

// classify gives each pixel the class of its value. A blend of two classes takes the nearer one. Among more, it may look like a third, and must be close.
func (r *raster) classify(table map[value]uint8, classes []string) target.Mask {
	m := target.Mask{Width: r.columns, Height: len(r.values) / r.columns, Classes: classes, Pixels: make([]uint8, len(r.values))}
	principal := slices.SortedFunc(maps.Keys(table), compareValues)
	for i, v := range r.values {
		if i > 0 && v == r.values[i-1] {
			m.Pixels[i] = m.Pixels[i-1]
			continue
		}
		class, known := table[v]
		if !known {
			reach := tolerance
			if class = target.Unknown; len(principal) == 2 {
				reach = 128
			}
			for _, p := range principal {
				if d := p.colour.distance(v.colour); d <= reach && p.clear == v.clear {
					class, reach = table[p], d
				}
			}
		}
		m.Pixels[i] = class
	}
	return m
}
