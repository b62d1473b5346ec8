package argument

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/data/dataset"
	"pupil/internal/data/glob"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/images"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Options are those of OpenLabelled.
type Options struct {
	source.Options
	GuessNames bool              // the names of files may be their classes, even if Labels does not say so
	Say        func(line string) // gets what was understood
	Test       bool              // of several splits, take the one to measure with
	Known      []string          // a model's classes, whose spelling replaces that of the labels
	Groups     *string           // the rule of intake.UseGroups; nil: they are detected in silence, for the margin of a score
	Trained    func() string     // without Groups, the rule of a model's own images, which goes before that; may be nil
}

// OpenLabelled is Open with the classes that intake.OpenParts finds in folders and archives. Unless the options ask for all images, only one
// of several splits is taken. The set must be closed.
func OpenLabelled(ctx context.Context, args []string, stdin io.Reader, o Options) (_ *images.Set, err error) {
	o.Shown, o.Scored, o.Brief = true, true, true
	r := reader{Options: o, stdin: stdin, alone: len(args) == 1}
	s, err := openEach(args, func(arg string) (images.Part, error) {
		p, err := r.open(ctx, arg)
		return r.forTask(p), err
	})
	if err != nil {
		return nil, errors.Join(err, r.opened.Close())
	}
	if o.Labels != "" && r.opened == nil {
		o.Say("note: --labels is ignored: it applies to folders and archives, but not to single files or packed datasets")
	}
	s.Opened, s.Task = r.opened, cmp.Or(o.Task, s.Task)
	return s, nil
}

// reader opens the arguments of OpenLabelled.
type reader struct {
	Options
	stdin  io.Reader
	alone  bool // there is one argument
	opened dataset.Parts
}

func (r *reader) open(ctx context.Context, arg string) (images.Part, error) {
	if !hasLayout(ctx, arg) {
		return open(ctx, arg, r.stdin)
	}
	parts, err := intake.OpenParts(ctx, arg, r.Options.Options)
	if err != nil {
		return r.withoutLayout(ctx, arg, errors.Unwrap(err))
	}
	r.opened = append(r.opened, parts...)
	if r.Labels == "" && !r.GuessNames && strings.HasPrefix(parts[0].Layout, source.LayoutNames) {
		return open(ctx, arg, r.stdin)
	}
	for _, s := range parts {
		partition.Respell(s, r.Known)
	}
	lines := parts.Describe()
	targeted := slices.ContainsFunc(parts[0].Images, func(m dataset.Image) bool { return m.Target != "" })
	if len(parts[0].Classes) == 0 && !targeted && (r.All || !r.alone) {
		lines = lines[1+len(parts):] // the notes
	}
	for _, line := range lines {
		r.Say(line)
	}
	if r.Groups != nil {
		if err := intake.UseGroups(ctx, parts, *r.Groups, r.Options.Options, r.Say); err != nil {
			return images.Part{}, err
		}
	} else if (len(parts[0].Classes) > 0 || targeted) && !r.groupAsTrained(ctx, parts) {
		if _, err := intake.DetectGroups(ctx, parts, r.Options.Options, func(string) {}); err != nil {
			r.Say("note: " + err.Error()) // The answers do not depend on them.
		}
	}
	return sourcePart(arg, r.choose(parts), r.Say)
}

// groupAsTrained reports whether the rule of the model's own images has given these their groups.
func (r *reader) groupAsTrained(ctx context.Context, parts dataset.Parts) bool {
	return r.Trained != nil && r.Trained() != "" && intake.FindGroups(ctx, parts, r.Trained(), r.Options.Options) == nil
}

// choose picks train, or for a test the last split that has labels.
func (r *reader) choose(parts dataset.Parts) *dataset.Source {
	chosen := parts[0]
	for _, s := range parts[1:] {
		if r.Test && (len(s.Classes) > 0 || chosen == parts[0]) {
			chosen = s
		}
	}
	if chosen != parts[0] {
		r.Say("note: evaluating only on " + chosen.Split)
	} else if len(parts) > 1 {
		r.Say("note: using only train, so that the other splits remain for evaluation")
	}
	return chosen
}

// withoutLayout handles an argument whose layout was refused. Commands that learn nothing from the labels still get its images.
func (r *reader) withoutLayout(ctx context.Context, arg string, refusal error) (images.Part, error) {
	if errors.Is(refusal, source.ErrEmpty) || errors.Is(refusal, source.ErrOneFile) {
		return open(ctx, arg, r.stdin) // for its images.ErrNone, or as one image
	}
	if r.Loose && r.Labels == "" && filetype.Ending(below(arg)) != ".parquet" {
		if p, err := open(ctx, arg, r.stdin); err == nil {
			instead := "without labels"
			if len(p.Classes) > 0 && target.KindOf(r.Task).ByClass {
				instead = "with its top folders as classes"
			}
			r.Say(fmt.Sprintf("note: %s is read %s: %v", location.Redact(arg), instead, refusal))
			return p, nil
		}
	}
	return images.Part{}, fmt.Errorf("images of %s: %w", location.Redact(arg), refusal)
}

// hasLayout reports whether an argument may be a folder or a file of many images. A packed dataset is read directly, without listing its images.
func hasLayout(ctx context.Context, arg string) bool {
	if base := path.Base(below(arg)); arg == "-" || isURL(arg) && (IsImage(base) || glob.Is(base)) {
		return false
	}
	if !isURL(arg) {
		info, err := os.Stat(arg)
		if err != nil {
			return source.InArchive(arg) && !glob.Is(arg)
		}
		if !info.IsDir() {
			return info.Mode().IsRegular() && !IsImage(arg)
		}
	}
	url, err := location.FromPath(arg)
	if err != nil {
		return false
	}
	b, err := buckets.Open(ctx, url)
	if err == nil {
		_, err = dataset.Open(ctx, b)
	}
	return err != nil
}

// sourcePart names the images of a source as Open would: by the argument, and their path below it.
func sourcePart(arg string, s *dataset.Source, say func(string)) (images.Part, error) {
	const most = 10 // images that are named as left out
	for _, r := range s.Refused[:min(most, len(s.Refused))] {
		say(fmt.Sprintf("left out: %s: %s", r.Origin, r.Reason))
	}
	if len(s.Refused) > most {
		say(fmt.Sprintf("left out: %d more", len(s.Refused)-most))
	}
	if len(s.Images) == 0 {
		return images.Part{}, fmt.Errorf("%w below %s", images.ErrNone, location.Redact(arg))
	}
	p := images.Part{Name: arg, Classes: s.Classes, Task: s.Task, Others: s.Others}
	pathOf, flat := pathsBelow(arg, s), true
	for m := range s.All {
		file := pathOf(m)
		p.Count, flat = p.Count+1, flat && file != "" && !strings.Contains(file, "/")
	}
	if info, err := os.Stat(arg); flat && (err != nil || info.IsDir()) {
		p.Folder = path.Base(filepath.ToSlash(s.Place))
	}
	tar, url := isTar(below(arg)), isURL(arg)
	p.All = images.Made(s.All, func(m dataset.Image) images.Item {
		read := m.Reader()
		item := images.Item{Name: m.Origin, Label: m.Label, Target: m.Target, Group: m.Group, Predicted: m.Predicted, Load: func(ctx context.Context) ([]byte, error) {
			data, err := read(ctx)
			return data, imagefile.Reason(err)
		}}
		switch file := pathOf(m); {
		case file == "":
		case tar:
			item.Name = file
		case url:
			item.Name = below(arg) + "/" + file
		default:
			item.Name = filepath.Join(arg, filepath.FromSlash(file))
		}
		return item
	})
	return p, nil
}

// pathsBelow returns a function for the path of a source's image in the folder or archive that an argument names. That is "" for an image that has none.
func pathsBelow(arg string, s *dataset.Source) func(dataset.Image) string {
	base, root := path.Base(filepath.ToSlash(below(arg))), strings.TrimSuffix(filepath.ToSlash(s.Place), "/")+"/"
	if s.Split != "" && path.Base(root) != base && source.SplitOf(path.Base(root)) == s.Split { // it has a place of its own
		root, _ = path.Split(strings.TrimSuffix(root, "/"))
	}
	if filetype.Ending(base) == ".parquet" && path.Base(root) != base { // the place is the file's folder
		root += base + "/"
	}
	tar := isTar(base)
	return func(m dataset.Image) string {
		origin := filepath.ToSlash(m.Origin)
		if _, entry, ok := strings.Cut(origin, "/"+base); ok && tar {
			return strings.TrimPrefix(strings.TrimPrefix(entry, ": "), "/")
		} else if rest, ok := strings.CutPrefix(origin, root); ok && !strings.HasPrefix(rest, base+":") {
			return rest
		}
		return ""
	}
}

// Portraits returns the different names of the files where a set is one folder without classes, and these look like the names of several
// identities, of which the folder's is none: anna.jpg and bert_1.jpg in people/.
func Portraits(ctx context.Context, s *images.Set) (names []string) {
	if len(s.Classes) > 0 || s.Folder() == "" {
		return nil
	}
	folder, unnamed := strings.ToLower(spelling.Class(s.Folder())), 0
	for item := range s.All(ctx) {
		name := source.NamedClass(filepath.ToSlash(item.Name))
		if name == "" || strings.Contains(strings.ToLower(name), folder) {
			unnamed++
		} else {
			names = append(names, name)
		}
	}
	if len(names) < 4*unnamed {
		return nil
	}
	if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) < 2 {
		return nil
	}
	return names
}

// forTask drops a part's labels if they are for another task than the one that was asked for, as those of a packed dataset can be.
func (r *reader) forTask(p images.Part) images.Part {
	if target.KindOf(r.Task).ByClass || p.Task == r.Task {
		return p
	}
	if !target.KindOf(p.Task).ByClass {
		r.Say(fmt.Sprintf("note: %s is read without labels: they are for the task %.40q, not %s", location.Redact(p.Name), p.Task, r.Task))
	}
	all := p.All
	p.Task, p.Classes, p.Labels = "", nil, nil
	p.All = func(ctx context.Context) iter.Seq2[images.Item, error] {
		return func(yield func(images.Item, error) bool) {
			for item, err := range all(ctx) {
				if item.Label, item.Target = -1, ""; !yield(item, err) {
					return
				}
			}
		}
	}
	return p
}
