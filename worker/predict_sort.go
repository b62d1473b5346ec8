package main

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

	"github.com/spf13/cobra"

	"pupil/augment/filetype"
	"pupil/internal/app/filing"
	"pupil/internal/app/sidecar"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/internal/data/classname"
	"pupil/internal/data/target"
	"pupil/internal/data/xmp"
	"pupil/internal/task"
	"pupil/internal/task/number"
	"pupil/worker/student"
	"pupil/worker/student/images"
	"pupil/worker/student/table"
)

// sorter marks unsure answers, sorts files and writes their keywords, as far as the flags ask for it.
type sorter struct {
	sortFlags
	folders map[string]string // by label; nil for a number, whose labels are valid names
	index   sidecar.Index
	files   *filing.Sorter // nil without --sort
	tally   sortTally
}

// newSorter returns nil if no flag needs one.
func (s *sortFlags) newSorter(cmd *cobra.Command, c *student.Classifier, inputs []string) (_ *sorter, err error) {
	if err := s.check(cmd, inputs); err != nil || !s.touchesFiles() && s.precision == 0 && !cmd.Flags().Changed("min-confidence") {
		return nil, err
	}
	out := &sorter{sortFlags: *s, tally: sortTally{labels: map[string]int{}, outcomes: map[filing.Outcome]int{}}}
	if c.Task().Name() != target.Number {
		out.folders = filing.Folders(c.Classes)
	}
	out.confidence, out.tally.evidence, err = s.leastConfidence(cmd, c)
	return out, err
}

// open checks that all images and clips are files, and keeps those that are not in the sorted folder. If it succeeds, finish must follow.
func (s *sorter) open(cmd *cobra.Command, set *images.Set, v *videos, inputs []string) (_ *images.Set, err error) {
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
	v.leaveOutSorted(cmd, s)
	for item, err := range set.All(cmd.Context()) {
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
	if s.folder != "" {
		if !slices.ContainsFunc(inputs, func(input string) bool { return !s.holds(input) }) {
			return nil, config.Usagef("--sort is %s, which contains the images; give another folder, such as %s", s.folder, filepath.Join(s.folder, "sorted"))
		}
		if s.files, err = filing.Open(cmd.Context(), s.folder, &s.index, s.Options); err != nil {
			return nil, fmt.Errorf("--sort: %w", err)
		}
	}
	if inside > 0 {
		printLine(cmd)(fmt.Sprintf("left out: %s already in %s", plural.Count(inside, "image"), plain.Text(s.folder)))
	}
	rest := images.FromItems(set.Classes, outside...)
	rest.Task, rest.Others = set.Task, others
	return rest, nil
}

// holds reports whether a path is in the sorted folder, and so must not be sorted.
func (s *sorter) holds(file string) bool { return s.folder != "" && filing.Inside(s.folder, file) }

// filesOf returns a test for the names of files that the inputs stand for. An entry of a dataset may merely be called like some file.
func filesOf(inputs []string) func(name string) bool {
	given := map[string]bool{}
	for _, input := range inputs {
		matches, _ := filepath.Glob(input)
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
		if label.Confidence < s.confidence {
			folder, keyword = path.Join(classname.Unsure, folder), classname.Unsure
		}
		if folders = append(folders, folder); !slices.Contains(keywords, keyword) {
			keywords = append(keywords, keyword)
		}
	}
	return folders, keywords
}

// add applies the findings to the file that a record names, and notes the result in it.
func (s *sorter) add(ctx context.Context, record *task.Record, f task.Findings) error {
	folders, keywords := s.destinations(f)
	record.Unsure = slices.Contains(keywords, classname.Unsure)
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
	if !s.xmp {
		return nil
	}
	rival := func(keyword string) bool {
		return s.folders[keyword] != "" || classname.Apart(keyword) || s.folders == nil && number.Task{}.IsLabel(keyword)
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
	case s.folder == "":
		return []string{"unsure"}
	}
	return []string{"unsure", "sorted"}
}

func (s *sorter) cells(r task.Record) []string {
	return []string{strconv.FormatBool(r.Unsure), table.Cell(strings.Join(r.Sorted, ";"))}[:len(s.columns())]
}

// finish prints the summary and completes a move, unless the predictions have failed.
func (s *sorter) finish(cmd *cobra.Command, failed error) (err error) {
	if s.files != nil {
		defer func() { err = errors.Join(err, s.files.Close()) }()
	}
	if failed != nil {
		if len(s.tally.outcomes) > 0 {
			printLine(cmd)("sorting is incomplete, and the originals are untouched; another run continues it")
		}
		return failed
	}
	for _, line := range s.tally.lines(s.sortFlags) {
		printLine(cmd)(plain.Text(line))
	}
	if n := len(s.tally.unusable); n > 0 {
		return fmt.Errorf("--xmp: %s got no keywords; repair or remove the sidecars named above, and run the command again", plural.Count(n, "file"))
	}
	if s.move {
		return s.removeOriginals(cmd)
	}
	return nil
}

func (s *sorter) removeOriginals(cmd *cobra.Command) error {
	meter := config.Meter(cmd.ErrOrStderr(), "comparing and removing the originals", "files")
	defer meter.Close()
	kept, err := s.files.RemoveOriginals(cmd.Context(), meter.Set)
	if err != nil {
		return fmt.Errorf("--move: everything is sorted, but originals remain: %w", err)
	}
	meter.Notice("removed " + plural.Count(s.tally.files-len(kept), "original"))
	if len(kept) > 0 {
		meter.Notice("not removed, because they or their sidecars differ from the sorted ones: " + task.Some(kept, listedFiles))
	}
	return nil
}
