package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/glob"
	"pupil/internal/data/images"
	"pupil/internal/data/spelling"
	"pupil/internal/data/xmp"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/worker/predict/filing"
	"pupil/worker/predict/sidecar"
)

// sorter marks unsure answers, sorts files and writes their keywords, as far as its Sorting asks for it.
type sorter struct {
	Sorting
	console inference.Console
	least   float64           // confidence of a sure label
	folders map[string]string // by label
	scale   task.Binned       // in place of the folders, since the ranges of a scale are valid names
	index   sidecar.Index
	files   *filing.Sorter // nil without a Folder
	tally   sortTally
}

// newSorter returns nil if no option needs one.
func (p *run) newSorter() *sorter {
	if o := p.Sorting; !o.touchesFiles() && o.MinPrecision == nil && o.MinConfidence == nil {
		return nil
	}
	return &sorter{
		Sorting: p.Sorting, console: p.Console, least: 1, folders: filing.Folders(p.source.Form().Labels),
		tally: sortTally{labels: map[string]int{}, outcomes: map[filing.Outcome]int{}},
	}
}

// tune gives a sorter, which may be nil, the classifier's scale and least confidence.
func (p *run) tune(s *sorter) (err error) {
	if s == nil {
		return nil
	}
	if s.scale, _ = p.predictor.Task().(task.Binned); s.scale != nil {
		s.folders = nil
	}
	s.least, s.tally.evidence, err = p.leastConfidence()
	s.tally.whyUnsure = fmt.Sprintf(" (confidence below %.4g)", s.least)
	return err
}

// open checks that all images and clips are files, and keeps those that are not in the sorted folder. If it succeeds, finish must follow.
func (s *sorter) open(ctx context.Context, set *images.Set, v *videos, inputs []string) (_ *images.Set, err error) {
	if !s.touchesFiles() {
		return set, nil
	}
	var outside []images.Item
	others, seen, inside, isFile := maps.Clone(set.Others), map[string]bool{}, 0, filesOf(inputs)
	admit := func(name string) error {
		if !isFile(name) {
			return notAFile(name)
		}
		return s.discount(name, others, seen)
	}
	for _, c := range v.clips {
		if err := admit(c.name); err != nil {
			return nil, err
		}
	}
	v.leaveOutSorted(s)
	for item, err := range set.All(ctx) {
		if err != nil {
			return nil, err
		}
		if err := admit(item.Name); err != nil {
			return nil, err
		}
		if s.holds(item.Name) {
			inside++
		} else {
			outside = append(outside, item)
		}
	}
	if s.Folder != "" {
		if !slices.ContainsFunc(inputs, func(input string) bool { return !s.holds(input) }) {
			return nil, usage.Errorf("--sort is %s, which contains the images; give another folder, such as %s", s.Folder, filepath.Join(s.Folder, "sorted"))
		}
		if s.files, err = filing.Open(ctx, s.Folder, &s.index, s.Options); err != nil {
			return nil, fmt.Errorf("--sort: %w", err)
		}
	}
	if inside > 0 {
		s.console.Say(fmt.Sprintf("left out: %s already in %s", plural.Count(inside, "image"), plain.Text(s.Folder)))
	}
	rest := images.FromItems(set.Classes, outside...)
	rest.Task, rest.Others = set.Task, others
	return rest, nil
}

// holds reports whether a path is in the sorted folder, and so must not be sorted.
func (s *sorter) holds(file string) bool { return s.Folder != "" && filing.Inside(s.Folder, file) }

// filesOf returns a test for the names of files that the inputs stand for. An entry of a dataset may merely be called like some file.
func filesOf(inputs []string) func(name string) bool {
	given := map[string]bool{}
	for _, input := range inputs {
		matches, _ := glob.Expand(input)
		for _, name := range append(matches, input) {
			given[filepath.Clean(name)] = true
		}
	}
	return func(name string) bool {
		info, err := os.Stat(name)
		for last, at := "", filepath.Clean(name); err == nil && at != last; last, at = at, filepath.Dir(at) {
			if given[at] {
				return info.Mode().IsRegular()
			}
		}
		return false
	}
}

// discount takes a file's companions off the counts of unread files, which then say what stays behind.
func (s *sorter) discount(file string, others map[string]int, seen map[string]bool) error {
	g, err := s.index.Group(file)
	for _, suffix := range g.Companions() {
		if ending := filetype.Ending(g.Stem + suffix); !seen[g.Stem+suffix] && others[ending] > 0 {
			if others[ending]--; others[ending] == 0 {
				delete(others, ending)
			}
		}
		seen[g.Stem+suffix] = true
	}
	return err
}

// destinations returns the folders and the keywords for some findings.
func (s *sorter) destinations(f task.Findings) (folders, keywords []string) {
	switch {
	case f.None:
		return []string{classname.None}, []string{classname.None}
	case len(f.Labels) == 0:
		return []string{classname.Nothing}, []string{classname.Nothing}
	}
	for _, label := range f.Labels {
		folder, keyword := cmp.Or(s.folders[label.Name], label.Name), label.Name
		if label.Confidence < s.least {
			folder, keyword = path.Join(classname.Unsure, folder), classname.Unsure
		}
		if folders = append(folders, folder); !slices.Contains(keywords, keyword) {
			keywords = append(keywords, keyword)
		}
	}
	return folders, keywords
}

// add applies a record's prediction to its file, and notes the result in the record. A video's frame is only marked if it is unsure.
func (s *sorter) add(ctx context.Context, record *task.Record) error {
	var found task.Findings
	switch p := record.Prediction.(type) {
	case Decided:
		found = p.Decision()
	case task.Sortable:
		found = p.Labels()
	default:
		return usage.Errorf("this student's answers have no labels; leave out --sort, --xmp, --min-precision and --min-confidence")
	}
	folders, keywords := s.destinations(found)
	if record.Unsure = slices.Contains(keywords, classname.Unsure); record.Time != nil {
		return nil
	}
	s.tally.answer(keywords)
	if s.files == nil {
		return s.tag([]string{record.Name}, keywords)
	}
	r, err := s.files.Add(ctx, record.Name, folders)
	if err != nil {
		return fmt.Errorf("sort %s: %w", record.Name, err)
	}
	s.tally.filed(r)
	if record.Sorted = r.Paths; r.Outcome == filing.Outdated || r.Outcome == filing.Corrected { // the keywords would contradict the folder
		return nil
	}
	return s.tag(r.Paths, keywords)
}

func (s *sorter) tag(files, keywords []string) error {
	if !s.XMP {
		return nil
	}
	rival := func(keyword string) bool {
		return s.folders[keyword] != "" || classname.Apart(keyword) || s.scale != nil && s.scale.IsLabel(keyword)
	}
	for _, file := range files {
		switch err := s.index.Tag(file, keywords, rival); {
		case err == nil:
			s.tally.tagged++
		case errors.Is(err, xmp.ErrCorrected):
			s.tally.retagged++
		case errors.Is(err, sidecar.ErrUnusable):
			s.tally.unusable = append(s.tally.unusable, err)
		case s.files == nil:
			return fmt.Errorf("--xmp: %w; if the images are read-only, add --sort FOLDER to give copies the keywords", err)
		default:
			return fmt.Errorf("--xmp: %w", err)
		}
	}
	return nil
}

// columns are those that a sorter, which may be nil, adds to a table.
func (s *sorter) columns() []string {
	switch {
	case s == nil:
		return nil
	case s.Folder == "":
		return []string{"unsure"}
	}
	return []string{"unsure", "sorted"}
}

func (s *sorter) cells(r task.Record) []string {
	return []string{strconv.FormatBool(r.Unsure), spelling.Guard(strings.Join(r.Sorted, ";"))}[:len(s.columns())]
}

// finish prints the summary and completes a move, unless the predictions have failed.
func (s *sorter) finish(ctx context.Context, failed error) (err error) {
	if s.files != nil {
		defer func() { err = errors.Join(err, s.files.Close()) }()
	}
	if failed != nil {
		if len(s.tally.outcomes) > 0 {
			s.console.Say("sorting is incomplete, and the originals are untouched; another run continues it")
		}
		return failed
	}
	for _, line := range s.tally.lines(s) {
		s.console.Say(plain.Text(line))
	}
	if n := len(s.tally.unusable); n > 0 {
		return fmt.Errorf("--xmp: %s got no keywords; repair or remove the sidecars named above, and run the command again", plural.Count(n, "file"))
	}
	if s.Move {
		return s.removeOriginals(ctx)
	}
	return nil
}

func (s *sorter) removeOriginals(ctx context.Context) error {
	meter := s.console.Meter("comparing and removing the originals", "files")
	defer meter.Close()
	kept, err := s.files.RemoveOriginals(ctx, meter.Set)
	if err != nil {
		return fmt.Errorf("--move: everything is sorted, but originals remain: %w", err)
	}
	meter.Notice("removed " + plural.Count(s.tally.files-len(kept), "original"))
	if len(kept) > 0 {
		meter.Notice("not removed, because they or their sidecars differ from the sorted ones: " + task.Some(kept, listedFiles))
	}
	return nil
}
