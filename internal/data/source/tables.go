package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
)

// classTable is what one or several label files say about all images of a tree.
type classTable struct {
	*labelfile.Table
	files []string // for people
	notes []string // for when it is taken

	predicted map[int]bool // the images whose labels are a model's answers

	taken, agrees bool   // by a split; with its folders
	unused        string // why a split has not taken it
}

// search is the search for the labels of a tree's images.
type search struct {
	*contents
	o      Options
	splits []string            // of the images, by their folders
	scopes map[[3]string]scope // by folder, split and subset

	merged *classTable // nil: no file is taken
	read   []file      // the files that it is made of
	passed []string    // why others are not
	fatal  error       // why a file that would have given the classes was rejected

	unusable error // why a file was rejected that matters only if nothing else has labels
	invalid  error // what is wrong in the tags or numbers of a split

	overrules bool // that file is called labels, so that folders are unlikely to be classes
}

// finding is a label file that has been read.
type finding struct {
	file
	*labelfile.Table
	images []int // the numbers in the tree that its own stand for
}

// findLabels reads the label file that the options name. Otherwise it searches near the images, for one file in all or one per split or folder.
func (c *contents) findLabels(ctx context.Context, views []*contents, o Options) (*search, error) {
	s := &search{contents: c, o: o, splits: make([]string, len(c.paths)), scopes: map[[3]string]scope{}}
	if o.from != "" {
		return s, nil
	}
	for _, v := range views {
		for _, i := range v.at {
			s.splits[i] = v.split
		}
	}
	if o.Labels != "" {
		t, name, err := openFile(ctx, o.Labels, `table of labels; in a spreadsheet, save it as .xlsx or "CSV UTF-8"`)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("--labels takes a file, or folders, subfolders, names or none: %w", err)
		}
		if err != nil {
			return nil, err
		}
		f, err := s.open(ctx, file{tree: t, name: name})
		if err != nil {
			return nil, fmt.Errorf("labels %s: %w", t.origin(name), err)
		}
		s.merge(f)
	} else if s.try(ctx, c.labelFiles()); s.merged == nil {
		s.try(ctx, c.siblingLabelFiles(ctx))
	}
	if s.merged != nil && len(o.Classes) == 0 && o.kind().ByClass {
		s.nameClasses(ctx)
	}
	if s.merged != nil {
		s.merged.notes = append(s.merged.notes, mergeSpellings(s.merged.Table, o)...)
	}
	return s, ctx.Err()
}

// mergeSpellings makes one class of Bag, BAG and Bag., and returns a note if it did.
func mergeSpellings(t *labelfile.Table, o Options) []string {
	if !target.KindOf(t.Task).ByClass {
		return nil // see nameTags
	}
	changes := t.MergeSpellings(o.Classes)
	if len(changes) == 0 {
		return nil
	}
	return []string{"labels that look the same are merged: " + some(changes) + "; if they are separate " + o.kind().Plural + ", give them distinct names"}
}

// try reads files, and merges the one that labels most images with those that label others.
func (s *search) try(ctx context.Context, files []file) {
	var good, uncertain []finding
	for _, candidate := range files {
		switch f, err := s.open(ctx, candidate); {
		case err != nil:
			if errors.Is(err, charset.ErrEncoding) && !predictions.MatchString(path.Base(candidate.name)) && (f.Table == nil || checkLabelTable(f.Table) == nil) {
				s.fatal = cmp.Or(s.fatal, fmt.Errorf("labels %s: %w", candidate, err))
			}
			s.pass(candidate, err)
		case predictions.MatchString(path.Base(f.name)):
			s.pass(candidate, errors.New("its name suggests predictions"))
		case checkLabelTable(f.Table) != nil:
			uncertain = append(uncertain, f)
		default:
			good = append(good, f)
		}
	}
	rank := func(f finding) int {
		if f.Explicit {
			return 3 * f.Named
		}
		return 2 * f.Named
	}
	slices.SortStableFunc(good, func(a, b finding) int { return cmp.Compare(rank(b), rank(a)) })
	known := map[string]bool{}
	for _, f := range slices.Concat(good, uncertain) {
		classes := f.Distinct()
		switch why := checkLabelTable(f.Table); {
		case why != nil && !all(classes, func(class string) bool { return known[class] }): // a small split may have each class once
			s.pass(f.file, why)
		case s.merged != nil && 2*s.overlap(f) > f.Named:
			s.pass(f.file, fmt.Errorf("%s labels the same images", some(s.merged.files)))
		default:
			s.merge(f)
			for _, class := range classes {
				known[class] = true
			}
		}
	}
}

// checkLabelTable explains why a table that the user did not name is not used for labels.
func checkLabelTable(t *labelfile.Table) error {
	switch different := len(t.Distinct()); {
	case t.Explicit:
	case t.Guess:
		return fmt.Errorf("the name of its %s suggests predictions", t.Format)
	case different > 0 && all(t.Distinct(), guessed.MatchString):
		return fmt.Errorf("its %s looks like the output of worker classify", t.Format)
	case different < 2:
		return fmt.Errorf("its %s has the same value for all images", t.Format)
	case 2*different > t.Named:
		hint := ""
		if all(t.Distinct(), func(text string) bool { _, _, ok := labelfile.ParseNumber(text); return ok }) {
			hint = " (--task number learns them as a quantity)"
		}
		return fmt.Errorf("its %s has %d different values for %s%s", t.Format, different, plural.Count(t.Named, "image"), hint)
	}
	return nil
}

// pass remembers why a file that looks like labels is not taken.
func (s *search) pass(f file, why error) {
	unrelated := errors.Is(why, labelfile.ErrUnrelated) || errors.Is(why, labelfile.ErrNoTable)
	switch {
	case errors.Is(why, labelfile.ErrLabel), errors.Is(why, labelfile.ErrMixed), errors.Is(why, labelfile.ErrUndecided):
		err := withoutLabels(fmt.Errorf("%s: %w", f, why))
		if s.unusable = cmp.Or(s.unusable, err); slices.Contains(s.splits, cmp.Or(splitInPath(f.name), "?")) && errors.Is(why, labelfile.ErrLabel) {
			s.invalid = cmp.Or(s.invalid, err)
		}
		s.passed = append(s.passed, fmt.Sprintf("%s is not used: %v", f, why))
	case errors.Is(why, labelfile.ErrTask), errors.Is(why, labelfile.ErrField):
		s.fatal = cmp.Or(s.fatal, withoutLabels(fmt.Errorf("%s: %w", f, why)))
		s.overrules = s.overrules || labelName.MatchString(path.Base(f.name)) && !errors.Is(why, labelfile.ErrBoxes) && filetype.Ending(f.name) != workbook
		s.passed = append(s.passed, fmt.Sprintf("%s is not used: %v", f, why))
	case unrelated && !f.likely():
	case unrelated, errors.Is(why, labelfile.ErrNoClass), bounded.Refused(why), errors.Is(why, errSpreadsheet):
		s.passed = append(s.passed, fmt.Sprintf("%s is not read as a table of classes: %v; choose another file with --labels", f, why))
	default:
		s.passed = append(s.passed, passedOver(f.String(), why.Error()))
	}
}

func passedOver(file, why string) string {
	return fmt.Sprintf("%s is not used for the classes: %s; to use it, pass --labels %[1]s", file, why)
}

// withoutLabels adds advice to a label error on how to use the images anyway.
func withoutLabels(err error) error {
	return fmt.Errorf("%w (use --labels none to read the images without labels)", err)
}

var errSpreadsheet = errors.New(`this kind of spreadsheet is not supported; save it as .xlsx or "CSV UTF-8"`)

// open reads a file for the images that it is most likely about: those in its folder, and in the split that it is named after.
func (s *search) open(ctx context.Context, f file) (finding, error) {
	if slices.Contains(spreadsheets, filetype.Ending(f.name)) {
		return finding{}, errSpreadsheet
	}
	data, err := f.tree.read(ctx, f.name, tableLimit)
	if err != nil {
		return finding{}, imagefile.Reason(err)
	}
	folder, split := "", splitInPath(f.name)
	if f.inside && path.Dir(f.name) != "." {
		folder = path.Dir(f.name) + "/"
	}
	found, err := s.readFor(data, f, folder, split, "")
	if errors.Is(err, labelfile.ErrAmbiguous) {
		if narrower, failed := s.readFor(data, f, folder, "", withoutEnding(path.Base(f.name))); !errors.Is(failed, labelfile.ErrUnrelated) {
			return narrower, failed
		}
	}
	if split != "" && (err != nil || found.Missing > 0) {
		if wider, failed := s.readFor(data, f, folder, "", ""); failed == nil && (err != nil || wider.Named > found.Named) {
			return wider, nil
		}
	}
	return found, err
}

// scope is the images that a file is read for.
type scope struct {
	images []int // their numbers in the tree
	index  *labelfile.Index
}

// inSubset reports whether an image is in the folder that a label file is named after, as default.json and labels_default.json are.
func inSubset(image, stem string) bool {
	return slices.ContainsFunc(strings.Split(path.Dir(image), "/"), func(folder string) bool { return strings.HasSuffix("_"+stem, "_"+folder) })
}

func (s *search) readFor(data []byte, f file, folder, split, subset string) (finding, error) {
	if !slices.ContainsFunc(s.raw, func(p string) bool { return strings.HasPrefix(p, folder) }) {
		folder = ""
	}
	if !slices.Contains(s.splits, split) {
		split = ""
	}
	in, known := s.scopes[[3]string{folder, split, subset}]
	if !known {
		var paths []string
		for i, p := range s.full {
			if strings.HasPrefix(s.raw[i], folder) && (split == "" || s.splits[i] == split) && (subset == "" || inSubset(p, subset)) {
				in.images, paths = append(in.images, i), append(paths, strings.TrimPrefix(p, folder))
			}
		}
		in.index = labelfile.NewIndex(s.tree.origin(folder), paths)
		s.scopes[[3]string{folder, split, subset}] = in
	}
	c := s.o.Columns
	t, err := labelfile.Read(data, in.index, labelfile.Columns{Image: c.Image, Label: c.Label, Encoding: c.Encoding, Task: s.o.Task})
	return finding{f, t, in.images}, err
}

// overlap counts the images of a finding that have a class already.
func (s *search) overlap(f finding) (n int) {
	for i, class := range f.Classes {
		if class != "" && s.merged.Classes[f.images[i]] != "" {
			n++
		}
	}
	return n
}

func (s *search) merge(f finding) {
	if s.merged == nil {
		n := len(s.full)
		s.merged = &classTable{predicted: map[int]bool{}, Table: &labelfile.Table{
			Classes: make([]string, n), Splits: make([]string, n), Tags: map[int][]string{}, Blank: map[int]bool{}, Format: f.Format, Declared: f.Declared,
			Task: f.Task, Columns: f.Columns,
			Explicit: f.Explicit || labelName.MatchString(path.Base(f.name)),
		}}
	}
	t, split := s.merged, splitInPath(f.name)
	for i, class := range f.Classes {
		at := f.images[i]
		if t.Classes[at] != "" {
			continue
		}
		t.Classes[at], t.Splits[at] = class, cmp.Or(t.Splits[at], f.Splits[i])
		if class != "" {
			t.Splits[at] = cmp.Or(f.Splits[i], split)
		}
		if f.Predicted && class != "" {
			t.predicted[at] = true
		}
		if f.Blank[i] {
			t.Blank[at] = true
		}
		if tags := f.Tags[i]; tags != nil {
			t.Tags[at] = tags
		}
	}
	t.files, t.Aliases, s.read = append(t.files, f.String()), append(t.Aliases, f.Aliases...), append(s.read, f.file)
	for _, note := range f.Notes {
		if !slices.ContainsFunc(t.notes, func(said string) bool { return strings.HasSuffix(said, note) }) { // of another split
			t.notes = append(t.notes, fmt.Sprintf("%s: %s", f.file, note))
		}
	}
	if f.Missing > 0 {
		t.notes = append(t.notes, fmt.Sprintf("%s of %s %s an image that does not exist", plural.Count(f.Missing, "row"), f.file, plural.Word(f.Missing, "names", "name")))
	}
}

// nameClasses replaces classes that are numbers by the names in a list that comes with them.
func (s *search) nameClasses(ctx context.Context) {
	if !all(s.merged.Distinct(), func(class string) bool { _, err := strconv.Atoi(class); return err == nil }) {
		return
	}
	for _, f := range s.nameLists(ctx, s.read[0]) {
		if slices.ContainsFunc(s.read, func(other file) bool { return other.String() == f.String() }) {
			continue
		}
		data, err := f.tree.read(ctx, f.name, namesLimit)
		if text := charset.Read(data, s.o.Columns.Encoding); err == nil && s.merged.Rename(text.Bytes) {
			if unreadable := text.Check(s.merged.Distinct()...); unreadable != nil {
				s.invalid = cmp.Or(s.invalid, fmt.Errorf("labels %s: %w", f, unreadable))
			}
			s.merged.Format, s.read = s.merged.Format+", named by "+path.Base(f.name), append(s.read, f)
			return
		}
	}
}

// refusal returns a label file's fatal error, unless the training view has equally good classes without it.
func (s *search) refusal(train *contents, failed bool) error {
	tops, _ := train.tops()
	switch {
	case s.invalid != nil:
		return s.invalid
	case s.fatal == nil && s.unusable != nil && !train.tabled && !s.o.kind().ByClass:
		return s.unusable
	case s.fatal == nil && s.unusable != nil && !s.o.All && (failed || len(train.source.Classes) == 0):
		return s.unusable
	case s.fatal == nil || train.tabled:
		return nil
	case train.named:
		return fmt.Errorf("%w\nuse --labels names to take the classes from the file names", s.fatal)
	case failed || len(tops) < 2:
		return s.fatal
	case s.overrules || all(namesOf(tops), isBatch):
		return fmt.Errorf("%w\nuse --labels folders to take %s as the classes", s.fatal, some(namesOf(tops)))
	}
	return nil
}

// report notes which files were passed over, and takes those that were read off the count of unread files.
func (s *search) report() {
	const most = 4
	switch t := s.merged; {
	case t == nil:
	case t.taken || t.agrees:
		s.whole.Notes = append(s.whole.Notes, t.notes...)
		read := map[string]bool{}
		for _, f := range s.read {
			read[f.String()] = true
		}
		for _, l := range s.leaves {
			if !l.image && read[s.tree.origin(l.path)] {
				s.used(filetype.Ending(l.path), 1)
			}
		}
	default:
		s.passed = slices.Insert(s.passed, 0, passedOver(t.files[0], cmp.Or(t.unused, "its images are in none of the splits")))
	}
	s.whole.Notes = append(s.whole.Notes, s.passed[:min(most, len(s.passed))]...)
	if len(s.passed) > most {
		s.note("%s also ignored", plural.Count(len(s.passed)-most, "more file")+plural.Word(len(s.passed)-most, " is", " are"))
	}
}
