package images

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/source"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// Options are those of OpenLabelled.
type Options struct {
	dataset.SourceOptions
	GuessNames bool              // the names of files may be their classes, even if Labels does not say so
	Say        func(line string) // gets what was understood
}

// OpenLabelled is Open for images to learn from. Folders and archives have the classes that dataset.OpenParts finds, and of several splits
// only the one to train on is taken. The set must be closed.
func OpenLabelled(ctx context.Context, args []string, stdin io.Reader, o Options) (_ *Set, err error) {
	var opened dataset.Parts
	o.Shown = true
	say := o.Say
	s, err := openEach(args, func(arg string) (part, error) {
		if !hasLayout(ctx, arg) {
			return open(ctx, arg, stdin)
		}
		parts, err := dataset.OpenParts(ctx, arg, o.SourceOptions)
		opened = append(opened, parts...)
		if err == nil && o.Labels == "" && !o.GuessNames && strings.HasPrefix(parts[0].Layout, source.LayoutNames) {
			return open(ctx, arg, stdin)
		}
		if errors.Is(err, source.ErrEmpty) {
			return open(ctx, arg, stdin) // for its ErrNone
		}
		if err != nil {
			return part{}, fmt.Errorf("images of %s: %w", location.Redact(arg), errors.Unwrap(err))
		}
		if len(args) == 1 || len(parts[0].Classes) > 0 {
			for _, line := range parts.Describe() {
				say(line)
			}
		}
		if len(parts) > 1 {
			say("note: using only train, so that the other splits remain for evaluation")
		}
		return sourcePart(arg, parts[0], say)
	})
	if err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	s.opened = opened
	return s, nil
}

// Close removes what was unpacked to read the images.
func (s *Set) Close() error { return s.opened.Close() }

// hasLayout reports whether an argument is a folder, an archive or a Parquet file, but no packed dataset.
func hasLayout(ctx context.Context, arg string) bool {
	packed := filetype.Ending(below(arg)) == ".parquet" || filetype.Ending(below(arg)) == ".zip" || isTar(below(arg))
	if !isURL(arg) {
		info, err := os.Stat(arg)
		if err != nil || !info.IsDir() {
			return err == nil && info.Mode().IsRegular() && (packed || isZip(arg))
		}
		_, err = os.Stat(filepath.Join(arg, dataset.ManifestKey))
		return err != nil
	}
	if base := path.Base(below(arg)); packed || IsImage(base) || hasMeta(base) {
		return packed
	}
	b, err := location.Open(ctx, arg)
	if err != nil {
		return false
	}
	r, err := b.Get(ctx, dataset.ManifestKey, 0, 0)
	return err != nil || r.Close() != nil
}

// sourcePart names the images of a source as Open would: by the argument, and their path below it.
func sourcePart(arg string, s *dataset.Source, say func(string)) (part, error) {
	const most = 10 // images that are named as left out
	for _, r := range s.Refused[:min(most, len(s.Refused))] {
		say(fmt.Sprintf("left out: %s: %s", r.Origin, r.Reason))
	}
	if len(s.Refused) > most {
		say(fmt.Sprintf("left out: %d more", len(s.Refused)-most))
	}
	if len(s.Images) == 0 {
		return part{}, fmt.Errorf("%w below %s", ErrNone, location.Redact(arg))
	}
	p := part{name: arg, classes: s.Classes, count: len(s.Images), others: s.Others}
	items, flat, root := make([]Item, len(s.Images)), true, strings.TrimSuffix(filepath.ToSlash(s.Place), "/")+"/"
	for i, m := range s.Images {
		rest, inside := strings.CutPrefix(filepath.ToSlash(m.Origin), root)
		items[i] = Item{Name: m.Origin, Label: m.Label, read: m.Read}
		if flat = flat && inside && !strings.Contains(rest, "/"); inside && isURL(arg) {
			items[i].Name = below(arg) + "/" + rest
		} else if inside && !strings.HasPrefix(rest, filepath.Base(arg)+":") {
			items[i].Name = filepath.Join(arg, filepath.FromSlash(rest))
		}
	}
	if info, err := os.Stat(arg); flat && (err != nil || info.IsDir()) {
		p.folder = path.Base(root)
	}
	p.all = list(items)
	return p, nil
}

// Census says how many images each class has. It reads no image, but it goes through the set, which must know its Count.
func (s *Set) Census(ctx context.Context) (string, error) {
	counts := make([]int, len(s.Classes)+1)
	for _, p := range s.parts {
		if p.labels != nil {
			labels, err := p.labels(ctx)
			if err != nil {
				return "", err
			}
			known := Match(p.classes, s.Classes)
			for _, label := range labels {
				if label >= 0 {
					label = known[label]
				}
				counts[label+1]++
			}
			continue
		}
		for item, err := range p.all(ctx) {
			if err != nil {
				return "", err
			}
			counts[item.Label+1]++
		}
	}
	return source.Census(s.Classes, counts[1:], counts[0]), nil
}

// Portraits returns the different names of the files where a set is one folder without classes, and these look like the names of several
// identities, of which the folder's is none: anna.jpg and bert_1.jpg in people/.
func (s *Set) Portraits(ctx context.Context) (names []string) {
	if len(s.parts) != 1 || len(s.Classes) > 0 || s.parts[0].folder == "" {
		return nil
	}
	folder, unnamed := strings.ToLower(dataset.ClassName(s.parts[0].folder)), 0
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
