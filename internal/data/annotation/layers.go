package annotation

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/pairing"
	"pupil/internal/data/splitname"
	"pupil/internal/data/target"
)

// This file reads images that have a black and white mask for each class.

// layer is a mask's file, and the class that it is about: "" for all.
type layer struct {
	File
	class string
	named string // the path without the class
	image int
}

// reading is one way to understand the paths of some masks, by class.
type reading map[string][]layer

var classSuffix = regexp.MustCompile(`^(.+?)[ ._-](\pL[\pL_ -]*|\d{1,3})$`)

// readings lists the ways in which paths may name classes: not at all, by one of the last folders, or by a suffix.
func readings(masks []File) []reading {
	cutFolder := func(file string, depth int) (class, rest string) {
		elements := strings.Split(file, "/")
		at := len(elements) - 2 - depth
		if at < 0 {
			return "", file
		}
		class = elements[at]
		if kind, ok := pairing.ForLabels(class); ok {
			class, elements[at] = kind, "masks"
		} else {
			elements = slices.Delete(elements, at, at+1)
		}
		return class, strings.Join(elements, "/")
	}
	cutSuffix := func(file string) (class, rest string) {
		dir, name := path.Split(file)
		if m := classSuffix.FindStringSubmatch(strings.TrimSuffix(stem(name), pairing.Affix(name))); m != nil {
			return m[2], dir + m[1] + path.Ext(name)
		}
		return "", file
	}
	var all []reading
	for i, cut := range []func(string) (string, string){
		func(file string) (string, string) { return "", file },
		func(file string) (string, string) { return cutFolder(file, 0) },
		func(file string) (string, string) { return cutFolder(file, 1) },
		cutSuffix,
		func(file string) (string, string) { _, file = cutSuffix(file); return cutFolder(file, 0) },
	} {
		r := reading{}
		for _, f := range masks {
			class, rest := cut(f.Path)
			r[className(class)] = append(r[className(class)], layer{File: f, class: className(class), named: rest})
		}
		if i == 0 || r[""] == nil && len(r) < target.Unknown {
			all = append(all, r)
		}
	}
	return all
}

// pair sets the image of each layer, and returns the layers that have one.
func (r reading) pair(images *pairing.Index) (paired []layer) {
	for _, class := range slices.Sorted(maps.Keys(r)) {
		named := make([]string, len(r[class]))
		for k, l := range r[class] {
			named[k] = l.named
		}
		for k, i := range images.PairFiles(named) {
			if r[class][k].image = i; i >= 0 {
				paired = append(paired, r[class][k])
			}
		}
	}
	return paired
}

var batchName = regexp.MustCompile(`(?i)^(set|batch|part|fold|day|cam|camera|video|seq|v|annotator|rater|expert|observer)[ _-]?\d+$`)

// namesClasses reports whether the names could be classes, and not parts of the dataset.
func (r reading) namesClasses(images *pairing.Index) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(r)), func(class string) bool {
		return images.HasFolder(class) || splitname.Is(class) || splitname.Unassigned(class) || batchName.MatchString(class)
	})
}

// findMasks takes the reading that uses most masks.
func (s *Set) findMasks(ctx context.Context, masks []File) {
	masks = withoutVariants(masks)
	all, index := readings(masks), s.index.Paths()
	used := func(r reading) int {
		type use struct {
			class string
			image int
		}
		distinct := map[use]bool{}
		for _, l := range r.pair(index) {
			distinct[use{l.class, l.image}] = true
		}
		return len(distinct)
	}
	best, most := all[0], used(all[0])
	for _, r := range all[1:] {
		if most < len(masks) && r.namesClasses(index) {
			if n := used(r); n > most {
				best, most = r, n
			}
		}
	}
	classes := slices.Sorted(maps.Keys(best))
	layered := len(classes) > 1 && !slices.ContainsFunc(classes, func(class string) bool { return !areBinary(ctx, best[class]) })
	if len(classes) == 1 && slices.ContainsFunc(masks, func(f File) bool { return furtherObject.MatchString(f.Path) }) && areBinary(ctx, best[classes[0]]) {
		s.takeObjects(best[classes[0]])
		return
	}
	for _, class := range classes {
		for _, l := range best[class] {
			_, taken := s.masks[l.image]
			if layered && s.claim(l.image, slices.ContainsFunc(s.layers[l.image], func(m layer) bool { return m.class == class }), l.String()) {
				s.layers[l.image] = append(s.layers[l.image], l)
			} else if !layered && s.claim(l.image, taken, l.String()) {
				s.masks[l.image] = l.File
			}
		}
	}
	if folders := all[min(1, len(all)-1)]; len(classes) == 1 && len(folders) > 1 && folders.namesClasses(index) && areBinary(ctx, best[classes[0]]) {
		s.remarks.say("the masks of %s are all read as one class; if these are classes, give each image a mask for each, black where the class is absent",
			some(slices.Sorted(maps.Keys(folders))))
	}
}

// furtherObject is the mask of another object of the same class, as 7_mask_1.png is next to 7_mask.png.
var furtherObject = regexp.MustCompile(`(?i)mask_\d{1,2}\.\w+$`)

// takeObjects makes layers of one class of masks that have an object each.
func (s *Set) takeObjects(masks []layer) {
	class := object
	if list := s.listFor(masks[0].File); list != nil && list.fault == nil && len(list.names) <= 2 {
		class = binaryNames(list)[1]
		s.use(list.file)
	}
	for _, l := range masks {
		if l.class = class; s.claim(l.image, false, l.String()) {
			s.layers[l.image] = append(s.layers[l.image], l)
		}
	}
}

func areBinary(ctx context.Context, layers []layer) bool {
	const sample = 3
	return !slices.ContainsFunc(subset.Spread(layers, sample), func(l layer) bool {
		_, _, err := readBinary(ctx, l.File)
		return err != nil
	})
}

// readBinary returns an upright mask of 0 and 1, and the file's raster.
func readBinary(ctx context.Context, f File) (target.Mask, *raster, error) {
	r, err := readRaster(ctx, f)
	if err != nil {
		return target.Mask{}, nil, err
	}
	values, _ := r.principal(0)
	table, painted := map[value]uint8{}, 0
	for _, v := range values {
		if table[v] = 0; !v.clear && v.colour != (colour{}) && (!r.lossy || v.colour.distance(colour{}) > tolerance) {
			table[v] = 1
			painted++
		}
	}
	if values == nil || painted > 1 {
		return target.Mask{}, nil, fmt.Errorf("%s has more than black and one colour; make it the mask of its class alone, or give each image one mask with all classes", f)
	}
	return r.orientation.mask(r.classify(table, nil)), r, nil
}

// readLayers paints each image's masks into one, small ones over large ones.
func (s *Set) readLayers(ctx context.Context, out *Labels, given []string) error {
	var names []string
	for _, layers := range s.layers {
		for _, l := range layers {
			names = append(names, l.class)
		}
	}
	names = distinct(slices.Sorted(slices.Values(names)))
	complete := slices.ContainsFunc(slices.Collect(maps.Values(s.layers)), func(layers []layer) bool { return len(layers) >= len(names) })
	p := layerPainter{Set: s, names: names, absent: s.assume.Empty || !complete && !s.assume.Unlabelled}
	out.Format, out.Classes = "a mask for each class", withBackground(slices.DeleteFunc(slices.Clone(names), unknownName.MatchString))
	if len(given) > 0 {
		s.noteUnchosen(names, given)
		out.Classes = withBackground(given)
	}
	if err := checkClasses(target.Masks, out.Classes); err != nil {
		return err
	}
	p.classes = out.Classes
	err := each(ctx, s.layers, func(i int) { out.Images[i].Target, out.Images[i].Fault = p.paint(ctx, i) })
	if len(names) > 1 {
		out.Overlap = float64(p.shared) / float64(max(1, p.union))
	}
	return err
}

// withBackground puts the class of the background first, and adds one if there is none.
func withBackground(classes []string) []string {
	at := slices.IndexFunc(classes, target.IsBackground)
	if at < 0 {
		return slices.Concat([]string{background}, classes)
	}
	return slices.Concat(classes[at:at+1], classes[:at], classes[at+1:])
}

type layerPainter struct {
	*Set
	names, classes []string // of the layers, and of the targets
	absent         bool     // a class without a mask is not in the image

	mutex         sync.Mutex
	shared, union int // pixels that several layers have, and that any has
}

func (p *layerPainter) paint(ctx context.Context, image int) (string, error) {
	var m target.Mask
	var smallest []int32 // of the layers that have each pixel; 0: none has
	var several []bool
	for _, l := range p.layers[image] {
		area, r, err := readBinary(ctx, l.File)
		if err == nil {
			area, err = p.fitted(ctx, p.images[image], area, r, l.File)
		}
		if err != nil {
			return "", err
		}
		if n := len(area.Pixels); smallest == nil {
			m = target.Mask{Width: area.Width, Height: area.Height, Classes: p.classes, Pixels: slices.Repeat([]uint8{p.ground(image)}, n)}
			smallest, several = make([]int32, n), make([]bool, n)
		}
		pixels := area.Resized(m.Width, m.Height).Pixels
		class, size := uint8(slices.Index(p.classes, l.class)), int32(bytes.Count(pixels, []byte{1})) // -1 becomes target.Unknown
		for i, painted := range pixels {
			if painted != 1 {
				continue
			}
			if several[i] = smallest[i] > 0; !several[i] || size <= smallest[i] {
				m.Pixels[i], smallest[i] = class, size
			}
		}
	}
	shared, union := 0, 0
	for i, size := range smallest {
		if union += int(min(size, 1)); several[i] {
			shared++
		}
	}
	p.mutex.Lock()
	p.shared, p.union = p.shared+shared, p.union+union
	p.mutex.Unlock()
	return encodeMask(m), nil
}

// ground is the class of an image's pixels that no layer has.
func (p *layerPainter) ground(image int) uint8 {
	complete := len(p.layers[image]) >= len(p.names)
	switch {
	case p.assume.Strokes, slices.ContainsFunc(p.names, target.IsBackground) && !p.assume.Background:
		return target.Unknown
	case complete:
	case p.absent:
		p.remarks.add(layerAbsent, p.images[image].String())
	default:
		p.remarks.add(layerUnknown, p.images[image].String())
		return target.Unknown
	}
	return 0
}

// some lists the first of many names.
func some(names []string) string {
	const most = 4
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:most-1], ", ") + " and " + plural.Count(len(names)-most+1, "other")
}
