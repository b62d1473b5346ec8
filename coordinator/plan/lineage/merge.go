package lineage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/parallel"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/duplicate"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/target"
)

// Merge is a parent's images, which new ones join. An image is known by its content, and stays in its split.
type Merge struct {
	Train, Test *dataset.Source

	Known      int      // of the images that were given, those that the parent has with the same label
	Relabelled int      // those that it has with another label, or without one
	Unmatched  []string // files that it has learned, but whose reduced copy was not found

	Moved map[[2]string]int // the relabelled images that have a class before and after, by these two

	replace   bool
	bySum     map[string][]*dataset.Image
	byName    map[string][]*dataset.Image // without folders
	originals map[string]string           // see dataset.Dataset.Originals
	given     map[*dataset.Image]bool
	orphans   map[*dataset.Image]bool // that have lost their labels by a split, and whether they may stay without one
	names     map[entry]bool
}

type entry struct {
	label int
	name  string
}

// NewMerge lists a parent's images, and gives them the update's classes. With replace, only those that are given again will stay.
func NewMerge(ctx context.Context, p *Parent, classes []string, replace bool) (m *Merge, err error) {
	m = &Merge{
		Moved: map[[2]string]int{}, replace: replace, bySum: map[string][]*dataset.Image{}, byName: map[string][]*dataset.Image{},
		originals: map[string]string{}, given: map[*dataset.Image]bool{}, orphans: map[*dataset.Image]bool{}, names: map[entry]bool{},
	}
	if m.Train, err = m.list(ctx, p, p.Train, classes); err != nil {
		return nil, err
	}
	if m.Test, err = m.list(ctx, p, p.Test, classes); err != nil {
		return nil, err
	}
	detected := p.Spec != nil && p.Spec.Teacher != nil && p.Spec.Teacher.Head.Detect && !slices.ContainsFunc(m.Test.Images, Labelled)
	if len(p.OwnClasses()) > 0 && p.Test != nil && (len(p.Test.Manifest().Classes) == 0 || detected) { // unlabelled images cannot measure an update
		m.Release()
	}
	m.index()
	return m, nil
}

func (m *Merge) list(ctx context.Context, p *Parent, d *dataset.Dataset, classes []string) (*dataset.Source, error) {
	if d == nil {
		return &dataset.Source{Task: p.Config.Task, Classes: classes}, nil
	}
	s, err := d.Source(ctx)
	if err != nil {
		return nil, err
	}
	for _, i := range p.relabel(s) {
		m.orphans[&s.Images[i]] = true
	}
	partition.Relabel(s, classes)
	originals, err := d.Originals(ctx)
	maps.Copy(m.originals, originals)
	return s, err
}

// index lets the parent's images be found by their checksums and names.
func (m *Merge) index() {
	for _, s := range []*dataset.Source{m.Train, m.Test} {
		for i := range s.Images {
			image := &s.Images[i]
			name := path.Base(image.Name)
			m.bySum[image.Stamp], m.byName[name] = append(m.bySum[image.Stamp], image), append(m.byName[name], image)
			m.names[entry{image.Label, image.Name}] = true
		}
	}
}

// Absorb takes the parent's images out of a source with the same classes, and adopts their labels. The others get names that are free.
func (m *Merge) Absorb(ctx context.Context, s *dataset.Source, progress func(done, total int)) error {
	const batch = 256
	var fresh []dataset.Image
	for done := 0; done < len(s.Images); done += batch {
		images := s.Images[done:min(done+batch, len(s.Images))]
		copies, lost := make([][]*dataset.Image, len(images)), make([]bool, len(images))
		if err := parallel.ForContext(ctx, len(images), system.Threads(), func(i int) { copies[i], lost[i] = m.match(ctx, images[i]) }); err != nil {
			return err
		}
		for i, image := range images {
			if copies[i] != nil {
				m.adopt(image, copies[i])
				continue
			}
			if lost[i] {
				m.Unmatched = append(m.Unmatched, image.Origin)
			}
			fresh = append(fresh, image)
		}
		progress(done+len(images), len(s.Images))
	}
	s.Images = fresh
	m.claimNames(fresh)
	return nil
}

// match returns the parent's copies of an image. lost says that it should have one, which was not found.
func (m *Merge) match(ctx context.Context, image dataset.Image) (copies []*dataset.Image, lost bool) {
	data, err := image.Read(ctx)
	if err != nil {
		return nil, false // packing reports it
	}
	sum := dataset.Sum(data)
	if reduced, large := m.originals[sum]; !large || reduced != "" {
		return m.bySum[cmp.Or(reduced, sum)], false
	}
	// The parent's dataset does not say which image the file became, so it is the namesake that looks most like it.
	const most = 32
	namesakes := m.byName[path.Base(image.Name)]
	if same := slices.IndexFunc(namesakes, func(old *dataset.Image) bool { return old.Name == image.Name }); same >= most {
		namesakes = namesakes[same:]
	}
	var signatures []*duplicate.Signature
	for _, old := range namesakes[:min(most, len(namesakes))] {
		packed, _ := old.Read(ctx) // one that cannot be read has no signature
		signatures = append(signatures, duplicate.Of(packed))
	}
	if i := duplicate.Of(data).Nearest(signatures); i >= 0 {
		return m.bySum[namesakes[i].Stamp], false
	}
	return nil, true
}

// Labelled reports whether an image has a label, for whatever task.
func Labelled(image dataset.Image) bool { return image.Label >= 0 || image.Target != "" }

func sameLabel(a, b dataset.Image) bool {
	return a.Label == b.Label && (a.Target == b.Target || sameMask(a.Target, b.Target))
}

// sameMask ignores how two masks number their classes, and which others they list.
func sameMask(a, b string) bool {
	x, errX := target.DecodeMask(a)
	y, errY := target.DecodeMask(b)
	return errX == nil && errY == nil && x.Width == y.Width && slices.Equal(x.Unsought, y.Unsought) && slices.Equal(x.As(y.Classes).Pixels, y.Pixels) && slices.Equal(y.As(x.Classes).Pixels, x.Pixels)
}

// adopt gives the parent's copies of an image its group and its label. Without one they keep theirs, unless the images are being replaced. An unlabelled
// copy also moves to the image's site, and no copy leaves its own.
func (m *Merge) adopt(image dataset.Image, copies []*dataset.Image) {
	keeps := !Labelled(image) && (!m.replace || m.given[copies[0]])
	if !m.replace {
		image.Target = completeTags(image.Target, copies[0].Target)
	}
	image.Target = target.Complete(image.Target, copies[0].Target)
	for _, old := range copies {
		old.Group = cmp.Or(image.Group, old.Group)
		m.given[old], keeps = true, keeps || sameLabel(*old, image)
	}
	at, was := site.Of(image.Name), site.Of(copies[0].Name)
	moves := at != "" && at != was && !Labelled(*copies[0])
	if keeps && !moves {
		m.Known++
		return
	}
	if from := copies[0].Label; from >= 0 && image.Label >= 0 {
		m.Moved[[2]string{m.Train.Classes[from], m.Train.Classes[image.Label]}]++
	}
	if m.Relabelled++; at == "" && was != "" {
		image.Name = site.Mark(was, image.Name)
	}
	for _, old := range copies {
		if old.Target = image.Target; old.Label != image.Label || moves {
			old.Label, old.Name = image.Label, image.Name
			m.claimName(old)
		}
	}
}

// claimNames puts new images in a folder if one's name is taken, as happens when a camera starts counting again. They all move, since series and clips
// are known by their names.
func (m *Merge) claimNames(images []dataset.Image) {
	folder := ""
	taken := func(image dataset.Image) bool { return m.names[entry{image.Label, folder + image.Name}] }
	for n := 2; slices.ContainsFunc(images, taken); n++ {
		folder = fmt.Sprint(n, "/")
	}
	for i := range images {
		images[i].Name = folder + images[i].Name
		m.claimName(&images[i])
	}
}

// claimName numbers an image's name if it is taken.
func (m *Merge) claimName(image *dataset.Image) {
	ending := path.Ext(image.Name)
	stem := strings.TrimSuffix(image.Name, ending)
	for n := 2; m.names[entry{image.Label, image.Name}]; n++ {
		image.Name = fmt.Sprintf("%s-%d%s", stem, n, ending)
	}
	m.names[entry{image.Label, image.Name}] = true
}

// Orphans counts the images of split classes that were not given a new label: those that Finish will remove, and those that stay without a label. Only
// training images stay, and only with keep.
func (m *Merge) Orphans(keep bool) (left, unlabelled int) {
	for _, s := range []*dataset.Source{m.Train, m.Test} {
		for i := range s.Images {
			switch image := &s.Images[i]; {
			case !m.orphans[image] || Labelled(*image) || m.replace:
			case keep && s == m.Train:
				unlabelled++
			default:
				m.orphans[image] = false
				left++
			}
		}
	}
	return left, unlabelled
}

// Finish removes the images that were replaced or that Orphans has left out, and held-out ones whose class is not among the update's. It returns their number.
func (m *Merge) Finish() (removed int) {
	for _, s := range []*dataset.Source{m.Train, m.Test} {
		var kept []dataset.Image
		for i, image := range s.Images {
			useless := s == m.Test && len(s.Classes) > 0 && !Labelled(image) && site.Of(image.Name) == ""
			if stays, orphan := m.orphans[&s.Images[i]]; !useless && (stays || !orphan) && (!m.replace || m.given[&s.Images[i]]) {
				kept = append(kept, image)
			}
		}
		s.Images, removed = kept, removed+len(s.Images)-len(kept)
	}
	return removed
}

// Release makes training images of the held-out ones, after Finish.
func (m *Merge) Release() {
	clear(m.names)
	m.Train.Images, m.Test.Images = append(m.Train.Images, m.Test.Images...), nil
	for i := range m.Train.Images {
		m.claimName(&m.Train.Images[i])
	}
}
