package newjob

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"pupil/coordinator/recipe"
	"pupil/internal/disk"
	"pupil/storage/dataset"
	"pupil/storage/diskcache"
	"pupil/storage/location"
)

// maker makes one folder.
type maker struct {
	Config
	work   string // where it is made, before it is moved to its place
	result *Result
	noHub  error     // why the hub is not asked again; nil: it is
	until  time.Time // when the teachers' time is over
}

func (m *maker) make(ctx context.Context, name string) error {
	w := recipe.Wish{Name: name, Train: dataset.SplitTrain, Minutes: m.Minutes, Workers: m.Workers, Threads: runtime.NumCPU(), Small: m.Small}
	w.Cache = diskcache.New("", diskcache.DefaultSize, nil).Capacity()
	var err error
	if w.Teacher, err = m.open(ctx, "--teacher", m.Teacher, "teacher"); err != nil {
		return err
	}
	if w.Start, err = m.open(ctx, "--start-from", m.Start, "start"); err != nil {
		return err
	}
	if err := m.pack(ctx, &w); err != nil {
		return err
	}
	if err := m.chooseNetworks(ctx, &w); err != nil {
		return err
	}
	if err := errors.Join(m.tellSeen(ctx, "--teacher", w.Teacher, w.Test), m.tellSeen(ctx, "--start-from", w.Start, w.Test)); err != nil {
		return err
	}
	if err := m.quantize(ctx, &w); err != nil {
		return err
	}
	var before float64 // minutes of the run until its first step
	if w.Head {
		if before, err = m.teach(ctx, &w); err != nil {
			return err
		}
	}
	r, err := recipe.Choose(w)
	if err != nil {
		return usage{err}
	}
	if err := m.fit(ctx, r); err != nil {
		return err
	}
	m.result.Summary = r.Summary()
	m.result.Minutes += before
	return m.write(r)
}

func (m *maker) write(r *recipe.Recipe) error {
	data, err := r.Encode()
	if err != nil {
		return err
	}
	return disk.Write(filepath.Join(m.work, File), 0o644, disk.Bytes(data))
}

// enough is the shorter side of a packed picture, in pixels: a quarter of it, cut out at random, nearly fills the largest network of a recipe.
// Photographs of phones would take longer to decode than the student takes to learn from them.
const enough = 384

// pack packs the pictures, and tells the wish what they are like.
func (m *maker) pack(ctx context.Context, w *recipe.Wish) error {
	splits, err := dataset.Splits(ctx, m.Pictures) // the one to train on comes first
	if err != nil {
		return usage{err}
	}
	if len(splits) == 0 {
		splits = []dataset.Split{{Name: dataset.SplitTrain, Place: m.Pictures}}
	}
	all, err := open(ctx, splits[0].Place, nil)
	if err != nil {
		return err
	}
	defer all.Close()                        // what was unpacked, after all is packed
	if sameClasses(all.Classes, w.Teacher) { // in another order the labels would not be the teacher's outputs
		if all, err = open(ctx, splits[0].Place, w.Teacher.Classes); err != nil {
			return err
		}
		defer all.Close()
		w.Expert = len(all.Classes) > 1
	}
	heap, err := m.separate(all)
	if err != nil {
		return err
	}
	if m.Unlabelled != "" {
		more, err := m.openHeap(ctx)
		if err != nil {
			return err
		}
		defer more.Close()
		heap, all.Refused = append(heap, more.Images...), append(all.Refused, more.Refused...)
	}
	w.Head, w.Prompt = heap != nil, m.prompt()
	w.Pictures.Sided = sided(all.Classes)
	return m.packAll(ctx, all, heap, splits[1:], w)
}

// packAll packs the pictures to measure with, from the other splits or else from all, and then those to train on.
func (m *maker) packAll(ctx context.Context, all *dataset.Source, heap []dataset.Image, others []dataset.Split, w *recipe.Wish) (err error) {
	train, known := all, map[string]bool{} // the sums of all pictures but the heap's
	if len(all.Images) > 0 || len(heap) == 0 {
		survey, err := m.look(ctx, all)
		if err != nil {
			return err
		}
		w.Pictures.Side, w.Pictures.Long = survey.Side, long(survey, len(all.Images))
		for i := range all.Images {
			known[survey.Sum(i)] = true
		}
		if len(others) == 0 && len(all.Classes) > 1 {
			var held *dataset.Source
			if train, held, err = m.holdOut(ctx, all, survey, w.Start); err != nil {
				return err
			}
			if len(held.Images) > 0 || !w.Head {
				err = m.packTest(ctx, held, dataset.SplitTest, w, known)
			}
			if err != nil {
				return err
			}
		}
	} else {
		m.tellOthers(all)
	}
	for _, split := range others { // test comes after val, and counts
		s, err := open(ctx, split.Place, nil)
		if err != nil {
			return err
		}
		defer s.Close()
		m.compareClasses(split.Name, train.Classes, s.Classes)
		if err := m.packTest(ctx, s, split.Name, w, known); err != nil {
			return err
		}
	}
	labelled := len(train.Images)
	if err := m.addHeap(ctx, train, heap, known, &w.Pictures); err != nil {
		return err
	}
	manifest, err := m.importInto(ctx, train, dataset.SplitTrain)
	m.result.Train, m.result.Classes, m.result.Unlabelled = manifest.Count, manifest.Classes, min(len(train.Images)-labelled, manifest.Count)
	p := &w.Pictures
	p.Train, p.Classes, p.Channels = manifest.Count, byClass(train), manifest.Channels
	return err
}

// open finds the pictures of a place, which are read no larger than they are packed.
func open(ctx context.Context, place string, classes []string) (*dataset.Source, error) {
	s, err := dataset.OpenSourceWith(ctx, place, dataset.SourceOptions{Classes: classes})
	if err != nil {
		return nil, usage{err}
	}
	s.Smaller(enough)
	return s, nil
}

// packTest packs pictures to measure accuracies with, and adds their sums to the known ones.
func (m *maker) packTest(ctx context.Context, s *dataset.Source, name string, w *recipe.Wish, known map[string]bool) error {
	manifest, err := m.importInto(ctx, s, name)
	m.result.HeldOut, w.Pictures.Held, w.Test = manifest.Count, manifest.Count, name
	if err != nil || !w.Head {
		return err
	}
	sums, err := m.sums(ctx, name)
	for _, sum := range sums {
		known[sum] = true
	}
	return err
}

// look surveys the pictures, and tells what their owner may want to know.
func (m *maker) look(ctx context.Context, s *dataset.Source) (*dataset.Survey, error) {
	bar := m.Progress("looking at", "pictures")
	survey, err := s.Survey(ctx, bar.Set)
	bar.Close()
	if err != nil {
		return nil, err
	}
	m.tellOthers(s)
	if n := s.Larger(); n > 0 {
		m.Notice(fmt.Sprintf("pictures larger than networks need (%d) are packed with %d pixels on the shorter side, which makes training much faster", n, enough))
	}
	m.tellTwins(survey.Twins)
	m.tellCopies(survey)
	return survey, nil
}

// holdOut keeps some pictures for measuring, none that the weights to start from know.
func (m *maker) holdOut(ctx context.Context, s *dataset.Source, survey *dataset.Survey, start *recipe.Model) (train, held *dataset.Source, err error) {
	if start != nil {
		if survey.Seen, err = m.seen(ctx, m.place(start)); err != nil {
			return nil, nil, err
		}
	}
	share := m.HoldOut
	if share == 0 {
		share = usualShare(len(s.Images))
	}
	train, held = s.HoldOut(survey, share)
	return train, held, nil
}

// long says whether so many of some pictures are far from square that networks should see all of them whole.
func long(survey *dataset.Survey, pictures int) bool { return 4*survey.Long > pictures }

// byClass counts the pictures of each class.
func byClass(s *dataset.Source) []int {
	counts := make([]int, len(s.Classes))
	for _, image := range s.Images {
		if image.Label >= 0 {
			counts[image.Label]++
		}
	}
	return counts
}

// usualShare is the share of the pictures that are held out: a tenth, but 200 pictures at least, since with fewer an accuracy is uncertain by
// more than three points, as long as that is not more than a fifth; and not more than 2,000, which give one point.
func usualShare(pictures int) float64 {
	const least, most = 200, 2000
	n := float64(pictures)
	return min(max(0.1*n, min(least, 0.2*n)), most) / n
}

// importInto packs a source into a folder of the job.
func (m *maker) importInto(ctx context.Context, s *dataset.Source, folder string) (dataset.Manifest, error) {
	url, err := location.FromPath(filepath.Join(m.work, folder))
	if err != nil {
		return dataset.Manifest{}, err
	}
	b, err := location.Open(ctx, url)
	if err != nil {
		return dataset.Manifest{}, err
	}
	bar := m.Progress("packing "+folder, "pictures")
	manifest, refused, err := dataset.Import(ctx, b, s, dataset.ImportOptions{KeepGoing: true, Progress: bar.Set})
	bar.Close()
	for _, r := range refused {
		m.result.LeftOut = append(m.result.LeftOut, LeftOut{r.Origin, r.Reason})
	}
	return manifest, err
}

// sameClasses says whether a teacher has these classes, in any order.
func sameClasses(classes []string, teacher *recipe.Model) bool {
	return teacher != nil && slices.Equal(slices.Sorted(slices.Values(classes)), slices.Sorted(slices.Values(teacher.Classes)))
}

// sided says whether classes have names by which a mirrored picture can be one of another class.
func sided(classes []string) bool {
	if len(classes) > 1 && !slices.ContainsFunc(classes, func(name string) bool { return utf8.RuneCountInString(name) != 1 }) {
		return true // letters or digits
	}
	for _, name := range classes {
		for _, side := range [][2]string{{"left", "right"}, {"links", "rechts"}, {"gauche", "droite"}, {"izquierda", "derecha"}} {
			if other := strings.Replace(name, side[0], side[1], 1); other != name && slices.Contains(classes, other) {
				return true
			}
		}
	}
	return false
}
