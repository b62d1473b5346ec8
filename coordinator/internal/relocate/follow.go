package relocate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/owner"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Upload splits a place in the folder for uploads into the URL of the coordinators' storage and the key below that.
func Upload(place string) (root, key string, ok bool) {
	u, err := url.Parse(place)
	if err != nil {
		return "", "", false
	}
	before, after, ok := strings.Cut(u.Path, "/"+wire.InputsFolder+"/")
	u.Path, u.RawPath = before, ""
	return u.String(), wire.InputsFolder + "/" + after, ok
}

// Arrival is a run whose files someone has moved or copied into the coordinators' storage.
type Arrival struct {
	cluster.Submission // with the new places
	Move               Move
}

// Arrivals finds the runs that still name a former place of the storage at root. It goes by the files alone, so it works with the state of any release.
func Arrivals(ctx context.Context, root string, runs []cluster.Run) (found []Arrival, err error) {
	mark := sync.OnceValues(func() (owner.Mark, error) { return owner.Read(ctx, root) })
	for _, r := range runs {
		from, err := formerRoot(ctx, root, r.Submission)
		if _, here := location.Relative(r.Storage, root); err == nil && from == "" && !here {
			var m owner.Mark
			m, err = mark()
			from = fromOriginal(m, root, r.Since, &r.Storage).From
		}
		if err != nil {
			return nil, fmt.Errorf("look for the files of run %s: %w", r.Run, err)
		}
		if m := (Move{From: from, To: root}); from != "" {
			r.Storage, r.Spec = m.URL(r.Storage), m.Spec(r.Spec)
			found = append(found, Arrival{r.Submission, m})
		}
	}
	return found, nil
}

// fromOriginal returns the move from a storage that was copied to root after a time, if one of some places is in that storage. The move holds even if
// the copy lacks those files, since a cluster must not work on the original of its storage.
func fromOriginal(mark owner.Mark, root string, after time.Time, places ...*string) Move {
	for _, from := range slices.Sorted(maps.Keys(mark.Originals)) {
		m := Move{From: from, To: root}
		if mark.Originals[from].After(after) && slices.ContainsFunc(places, func(p *string) bool { return m.URL(*p) != *p }) {
			return m
		}
	}
	return Move{}
}

// formerRoot returns where the storage was when a run was submitted, if root has the run's files from there. Otherwise it returns "".
func formerRoot(ctx context.Context, root string, r cluster.Submission) (from string, err error) {
	if _, here := location.Relative(r.Storage, root); here {
		if parent, name, _ := location.Split(r.Storage); name != r.Run || same(parent, root) {
			return "", nil
		}
	}
	for _, place := range places(r.Spec) {
		if at, _, ok := Upload(*place); ok && !same(at, root) {
			if there, err := exists(ctx, Move{From: at, To: root}.URL(*place)); !there || err != nil {
				return "", err
			}
			from = at
		}
	}
	uploaded := from != ""
	if !uploaded {
		if from, _, err = location.Split(r.Storage); err != nil {
			return "", err
		}
	}
	moved := Move{From: from, To: root}.URL(r.Storage)
	if moved == r.Storage && uploaded { // the run has a storage of its own, and only its uploads have moved
		return from, nil
	}
	copied, err := buckets.Open(ctx, moved)
	if err != nil {
		return "", err
	}
	if record, err := wire.ReadRecord(ctx, copied); errors.Is(err, storage.ErrUnavailable) || ctx.Err() != nil {
		return "", err
	} else if err != nil || record.Digest != r.Digest || !uploaded && isStale(ctx, copied, r.Storage) {
		return "", nil
	}
	return from, nil
}

// Origin returns the move that has brought the inputs of a record into the storage at root, or the zero value if there was none.
func Origin(ctx context.Context, root string, r *wire.Record) (Move, error) {
	inputs := append(places(r.Spec), &r.Models.Teacher, &r.Models.Second, &r.Models.Init)
	mark, err := owner.Read(ctx, root)
	if m := fromOriginal(mark, root, r.Created, inputs...); err != nil || m.From != "" {
		return m, err
	}
	for _, place := range inputs {
		if from, _, ok := Upload(*place); ok && !same(from, root) {
			m := Move{From: from, To: root}
			if here, err := exists(ctx, m.URL(*place)); here || err != nil || r.Spec.Pack != nil { // a run that packs makes its own datasets
				return m, err
			}
		}
	}
	if t := r.Spec.Teacher; t != nil && t.Store != "" { // a run without uploads may still name the shared features
		if from, name, _ := location.Split(t.Store); name == wire.FeaturesFolder && !same(from, root) {
			m := Move{From: from, To: root}
			if here, err := exists(ctx, m.URL(t.Store)); !here {
				return Move{}, err
			}
			if there, _ := exists(ctx, t.Store); !there {
				return m, nil
			}
		}
	}
	return Move{}, nil
}

func same(a, b string) bool {
	key, ok := location.Relative(a, b)
	return ok && key == ""
}

// exists reports whether a place is a file, or a folder with files.
func exists(ctx context.Context, place string) (bool, error) {
	parent, name, err := location.Split(place)
	if err != nil {
		return false, err
	}
	b, err := buckets.Open(ctx, parent)
	if err != nil {
		return false, err
	}
	files, err := b.List(ctx, name)
	return len(files) > 0, err
}

// isStale reports whether a copy may lack files of the original, as it does after the run was resumed in a storage of its own.
func isStale(ctx context.Context, copied storage.Bucket, original string) bool {
	b, err := buckets.Open(ctx, original)
	if err != nil {
		return errors.Is(err, storage.ErrUnavailable)
	}
	theirs, err := b.List(ctx, "")
	if err != nil {
		return errors.Is(err, storage.ErrUnavailable)
	}
	ours, err := copied.List(ctx, "")
	present := make(map[string]bool, len(ours))
	for _, o := range ours {
		present[o.Key] = true
	}
	return err != nil || slices.ContainsFunc(theirs, func(o storage.Object) bool { return !present[o.Key] })
}

// Rewrite corrects the URLs in the records and summaries of the arrivals, and of the runs that came with them but are no longer listed.
func Rewrite(ctx context.Context, arrivals []Arrival) error {
	done := map[Move]bool{}
	for _, a := range arrivals {
		folders := []string{a.Move.To, a.Storage}
		if done[a.Move] {
			folders = folders[1:]
		}
		done[a.Move] = true
		for _, folder := range folders {
			// A run's own storage may be gone, which must not hold up the other runs.
			if err := a.Move.RewriteIn(ctx, folder); err != nil && folder == a.Move.To {
				return fmt.Errorf("correct the paths in %s: %w", location.Redact(folder), err)
			}
		}
	}
	return nil
}

// RewriteIn corrects the URLs in the records and summaries below a folder.
func (m Move) RewriteIn(ctx context.Context, folder string) error {
	b, err := buckets.Open(ctx, folder)
	if err != nil {
		return err
	}
	objects, err := b.List(ctx, "")
	if err != nil {
		return err
	}
	edits := map[string]func([]byte) ([]byte, error){wire.RecordName: m.record, wire.SummaryName: m.summary}
	for _, o := range objects {
		if edit := edits[path.Base(o.Key)]; edit != nil && !strings.HasPrefix(o.Key, wire.InputsFolder+"/") {
			if err := rewrite(ctx, b, b, o, edit); err != nil {
				return err
			}
		}
	}
	return nil
}
