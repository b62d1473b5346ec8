package studio

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/coordinator/studio/assist"
	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/data/annotation"
	"pupil/internal/data/assisted"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/target"
)

// annotations are the label files of a project with boxes, at one moment. They are immutable.
type annotations struct {
	classes  []string
	fault    error       // of the list of classes
	images   []annotated // by name
	at       map[album.Path]int
	revision uint64 // changes with any of these
}

// annotated is an image, with its label if it has one.
type annotated struct {
	album.File
	label
	path            string
	sum             album.Sum // 0: it has not been read yet, or cannot be
	test, waiting   bool      // it is in the test set, and its label there is still to be drawn
	inPage, guessed bool      // the user has annotated it here, and with a guess in sight
}

type label struct {
	size     int64
	modified time.Time
	version  string
	boxes    []target.Box // nil: there is no file, or it has a fault
	fault    string
}

func (m annotated) read() ([]byte, error) { return imagefile.ReadFile(m.path, imagefile.Packed) }

// refresh reads the folder again.
func (s *Studio) refresh() error {
	if err := s.album.Refresh(); err != nil {
		return err
	}
	s.reading.Lock()
	defer s.reading.Unlock()
	if !s.project.located.Load() {
		return nil
	}
	record, err := assisted.Read(s.project.Folder)
	if err != nil {
		return err
	}
	choices, err := s.project.Choices()
	if err != nil {
		return err
	}
	now, err := s.readAnnotations(s.annotations.Load(), record)
	if err == nil {
		s.annotations.Store(now)
		s.album.Reserve(now.reserved())
		s.assistant.Set(now.folder(choices.words()))
	}
	return err
}

// readAnnotations takes the labels whose files have not changed from an earlier reading.
func (s *Studio) readAnnotations(before *annotations, record assisted.Record) (*annotations, error) {
	p, a, revision := s.project, &annotations{at: map[album.Path]int{}}, fnv.New64a()
	test, err := p.testSet()
	if err != nil {
		return nil, err
	}
	a.classes, a.fault = p.boxClasses()
	files := slices.SortedFunc(slices.Values(s.album.Listing().Files), func(a, b album.File) int {
		return cmp.Or(cmp.Compare(a.Class, b.Class), album.Natural(a.Name, b.Name))
	})
	owners, same := map[string]string{}, slices.Equal(a.classes, before.classes)
	for i, sum := range s.album.SumsSoFar(files) {
		m := annotated{File: files[i], sum: sum, path: p.path(imagesFolder, files[i].Class, filepath.FromSlash(files[i].Name))}
		var old label
		if at, known := before.at[m.Path]; known && same {
			old = before.images[at].label
		}
		file := labelFile(m.path)
		if m.label = readLabel(file, a.classes, old); owners[file] != "" || annotation.IsList(filepath.Base(file)) {
			m.label = label{fault: fmt.Sprintf("its label file would be that of %s; rename the image", cmp.Or(owners[file], "the classes"))}
		}
		kind, recorded := record.Kind(sum.String())
		m.test, m.inPage, m.guessed = test.Has(sum), recorded, kind != assisted.Own
		m.waiting = m.test && (!test[sum] || m.boxes == nil)
		owners[file], a.at[m.Path], a.images = m.Name, i, append(a.images, m)
		fmt.Fprintln(revision, m.Path, m.sum, m.version, m.test, m.waiting)
	}
	fmt.Fprintln(revision, a.classes)
	a.revision = revision.Sum64()
	return a, nil
}

func readLabel(file string, classes []string, old label) (l label) {
	info, err := os.Stat(file)
	if err != nil {
		return label{version: versionOf("")}
	}
	l.size, l.modified = info.Size(), info.ModTime()
	if l.size == old.size && l.modified.Equal(old.modified) && time.Since(l.modified) > 2*time.Second { // the coarsest clocks of file systems
		return old
	}
	text, err := readText(file)
	if l.version = versionOf(text); err == nil {
		l.boxes, err = annotation.ReadYOLO([]byte(text), filepath.Base(file), classes)
	}
	if err != nil {
		l.boxes, l.fault = nil, plain.Short(err.Error())
	}
	return l
}

// where returns the images that a function keeps.
func (a *annotations) where(keep func(annotated) bool) []annotated {
	return slices.DeleteFunc(slices.Clone(a.images), func(m annotated) bool { return !keep(m) })
}

func learned(m annotated) bool  { return !m.test && m.boxes != nil }
func open(m annotated) bool     { return !m.test && m.boxes == nil }
func measures(m annotated) bool { return m.test && !m.waiting }

// mixed sorts images by their checksums. Names often go by class or by day, whereas any part of this order is a fair sample.
// Images that have not been read yet come last, since their sum of 0 wraps around.
func mixed(images []annotated) []annotated {
	slices.SortStableFunc(images, func(a, b annotated) int { return cmp.Compare(a.sum-1, b.sum-1) })
	return images
}

// probes returns the test images on which the guesses are measured.
func (a *annotations) probes() []annotated { return subset.Spread(a.where(measures), album.TestBatch) }

// reserved says which images the test set must leave: a few of each class, and those that the user has annotated in the page. Accepted guesses are no longer
// spared once under a third of the images are open, since these are then mostly the ones that the teacher has got wrong.
func (a *annotations) reserved() func(album.Sum) bool {
	reserved, examples := map[album.Sum]bool{}, map[string]int{}
	leftOver := 2*len(a.where(open)) < len(a.where(learned))
	for _, m := range mixed(a.where(learned)) {
		classes := map[string]bool{}
		for _, b := range m.boxes {
			classes[b.Class] = true
		}
		needed := false
		for class := range classes {
			examples[class]++
			needed = needed || examples[class] <= sorter.FewLabels
		}
		reserved[m.sum] = reserved[m.sum] || needed || m.inPage && !(m.guessed && leftOver)
	}
	return func(sum album.Sum) bool { return reserved[sum] }
}

// folder is what the assistant may know, which excludes the boxes of the test set.
func (a *annotations) folder(words bool) assist.Folder {
	done, f := a.where(learned), assist.Folder{Words: words}
	if len(slices.Compact(slices.Sorted(slices.Values(a.classes)))) == len(a.classes) { // else a class is being removed
		f.Classes = a.classes
	}
	slices.SortStableFunc(done, func(a, b annotated) int { return b.modified.Compare(a.modified) })
	rest := mixed(a.where(open))
	if len(rest) > 0 { // else no network has to run
		rest = append(a.probes(), rest...)
	}
	for _, m := range append(done, rest...) {
		if m.test {
			m.boxes = nil
		}
		if m.sum != 0 {
			f.Images = append(f.Images, assist.Image{Sum: m.sum, Read: m.read, Boxes: m.boxes})
		}
	}
	return f
}

// counts returns the number of each class's boxes, outside the test set.
func (a *annotations) counts() map[string]int {
	counts := map[string]int{}
	for _, m := range a.where(learned) {
		for _, b := range m.boxes {
			counts[b.Class]++
		}
	}
	return counts
}
