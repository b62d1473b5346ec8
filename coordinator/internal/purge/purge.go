// Package purge deletes a cluster's run from the storage, with the shared inputs and features that no other run uses. It deletes only files that have
// Pupil's names (see package runfile), or that are in the folder for uploads.
package purge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/history"
	"pupil/coordinator/internal/catalogue"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/stock"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checksum"
	"pupil/storage/location"
)

var featureFile = regexp.MustCompile(`^[0-9a-f]{32}/[0-9a-f]{64}\.f(16|32)$`)

// Plan is what is to be deleted.
type Plan struct {
	root    string // the coordinators' storage
	run     string
	folders []folder // the run's own is the last
	kept    []string
	lost    bool // the run's files were not found

	held     []string // the shared folders that clients are sending or using
	defaults bool     // unused default models are deleted too
}

type folder struct {
	bucket storage.Bucket
	files  []storage.Object
}

// refusal is a cluster.ErrRefused that reads as its text alone.
type refusal struct{ error }

func (refusal) Is(target error) bool { return target == cluster.ErrRefused }

// NewPlan finds what belongs to a run, whose storage is at url. root is the coordinators' storage. The state need not have the run.
// The runs in after count as deleted. held are the keys of the shared folders that clients are sending or using.
func NewPlan(ctx context.Context, root string, state *cluster.State, name, url string, after []string, held ...string) (*Plan, error) {
	if r := state.Run(name); r != nil && !r.Phase.Over() {
		return nil, refusal{fmt.Errorf("run %s has not ended; stop it first with coordinator cancel %s", name, name)}
	}
	everything, err := list(ctx, root)
	if err != nil {
		return nil, err
	}
	self, err := read(ctx, root, name, url, state.Run(name))
	if err != nil {
		return nil, err
	}
	others, err := users(ctx, root, everything, state, self)
	if err != nil {
		return nil, err
	}
	others = slices.DeleteFunc(others, func(o user) bool { return slices.Contains(after, o.name) })
	if errors.Is(self.unread, storage.ErrUnavailable) {
		return nil, fmt.Errorf("%w; try again when the storage of run %s answers", self.unread, name)
	}
	for _, o := range others {
		if o.active && o.uses(url) {
			return nil, refusal{fmt.Errorf("run %s reads files of run %s; wait for it to end, or cancel it", o.name, name)}
		}
	}
	p := &Plan{root: root, run: name, held: held, lost: self.lost(root)}
	if p.lost {
		everything = nil
	}
	for _, key := range sharedFolders(everything) {
		if err := p.addShared(ctx, root, key, &self, others); err != nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(others, func(o user) bool { return same(o.storage, url) })
	switch {
	case i >= 0:
		p.keep(url, "run "+others[i].name+" has the same storage")
	case self.unread != nil:
		p.keep(url, self.unread.Error())
	case !self.recorded:
		p.keep(url, "it has no "+wire.RecordName+" of this run")
	default:
		err = p.add(ctx, url, func(key string) bool { return runfile.Is(key) && (within(url, root) || !self.reads(key)) })
	}
	return p, err
}

func list(ctx context.Context, url string) ([]storage.Object, error) {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, err
	}
	return b.List(ctx, "")
}

// sharedFolders are those of the coordinators' storage that several runs may use.
func sharedFolders(everything []storage.Object) []string {
	var keys []string
	for _, o := range everything {
		if parts := strings.SplitN(o.Key, "/", 3); len(parts) == 3 && parts[0] == wire.InputsFolder {
			keys = append(keys, parts[0]+"/"+parts[1])
		} else if len(parts) == 3 && parts[0] == wire.FeaturesFolder && featureFile.MatchString(parts[1]+"/"+parts[2]) {
			keys = append(keys, parts[0])
		}
	}
	return slices.Compact(keys)
}

// addShared plans to delete a shared folder if the run is its last user. Without a run, it must have no user at all.
func (p *Plan) addShared(ctx context.Context, root, key string, self *user, others []user) error {
	url, err := location.Join(root, key)
	if err != nil {
		return err
	}
	theirs := slices.DeleteFunc(slices.Clone(others), func(o user) bool { return !o.uses(url) })
	if self != nil && !self.uses(url) {
		if len(theirs) == 0 && key != wire.FeaturesFolder && !slices.Contains(p.held, key) {
			p.keep(url, "no run uses this upload; coordinator delete --unused removes it")
		}
		return nil
	}
	if i := slices.IndexFunc(theirs, func(o user) bool { return self == nil || o.active || !o.packs }); i >= 0 {
		what := "this upload"
		if key == wire.FeaturesFolder {
			what = "these features, which include those of all deleted runs' images"
		}
		p.keep(url, fmt.Sprintf("run %s uses %s; the folder goes with the last run that does", theirs[i].name, what))
		return nil
	}
	if i := slices.IndexFunc(others, func(o user) bool { return o.lost(root) }); i >= 0 {
		p.keep(url, fmt.Sprintf("run %s may use it, and is not found in %s; restore that, or delete the run", others[i].name, location.Redact(others[i].storage)))
		return nil
	}
	if slices.Contains(p.held, key) {
		p.keep(url, "a client is sending or using this upload")
		return nil
	}
	if !p.defaults && isDefaultModel(ctx, url) {
		p.keep(url, "the next training may need this default model; coordinator delete --unused removes it")
		return nil
	}
	for _, o := range theirs {
		p.keep(o.storage, fmt.Sprintf("run %s packed the images, and has a sample of them; coordinator delete %[1]s removes it", o.name))
	}
	return p.add(ctx, url, func(file string) bool { return key != wire.FeaturesFolder || featureFile.MatchString(file) })
}

// isDefaultModel reports whether an upload is a complete copy of a default teacher or student.
func isDefaultModel(ctx context.Context, url string) bool {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return false
	}
	var source struct{ Model string }
	data, err := storage.ReadAll(ctx, b, checksum.Source, api.MaxBody)
	return err == nil && json.Unmarshal(data, &source) == nil && stock.Has(source.Model)
}

// add plans to delete our files in a folder.
func (p *Plan) add(ctx context.Context, url string, ours func(key string) bool) error {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	files, err := b.List(ctx, "")
	if err != nil {
		return err
	}
	all := len(files)
	if other := slices.IndexFunc(files, func(o storage.Object) bool { return !ours(o.Key) }); other >= 0 {
		example := files[other].Key
		files = slices.DeleteFunc(files, func(o storage.Object) bool { return !ours(o.Key) })
		p.keep(url, plural.Count(all-len(files), "file")+" that the run did not write, such as "+example)
	}
	// A dataset or a model without its manifest counts as missing, and a run can be deleted again as long as it has its record.
	order := func(o storage.Object) int {
		switch {
		case o.Key == wire.RecordName:
			return 1
		case strings.HasSuffix(o.Key, ".json"):
			return -1
		}
		return 0
	}
	slices.SortStableFunc(files, func(a, b storage.Object) int { return order(a) - order(b) })
	p.folders = append(p.folders, folder{b, files})
	return nil
}

func (p *Plan) keep(url, why string) { p.kept = append(p.kept, location.Redact(url)+": "+why) }

// Deletion describes the plan.
func (p *Plan) Deletion() api.Deletion {
	d := api.Deletion{Run: p.run, NotFound: p.lost, Removed: []api.Removed{}, Kept: append([]string{}, p.kept...)}
	for _, f := range p.folders {
		r := api.Removed{Folder: f.bucket.URL(), Files: len(f.files)}
		for _, o := range f.files {
			r.Bytes += o.Size
		}
		d.Removed, d.Bytes = append(d.Removed, r), d.Bytes+r.Bytes
	}
	return d
}

// Delete carries the plan out.
func (p *Plan) Delete(ctx context.Context) error {
	for _, f := range p.folders {
		if err := f.removeUnfinished(); err != nil {
			return err
		}
		if err := f.remove(ctx, f.files); err != nil {
			return err
		}
		late, err := f.bucket.List(ctx, "") // a worker stores its log as long as it finds the record, and the leader stores the curves when the run ends
		if err == nil {
			err = f.remove(ctx, slices.DeleteFunc(late, func(o storage.Object) bool { return wire.LogWorker(o.Key) == "" && o.Key != history.Name }))
		}
		if err != nil {
			return err
		}
	}
	p.removeEmpty()
	if p.run == "" {
		return nil
	}
	return catalogue.Unlink(ctx, p.root, p.run)
}

func (f folder) remove(ctx context.Context, files []storage.Object) error {
	for _, o := range files {
		if err := f.bucket.Delete(ctx, o.Key); err != nil {
			return err
		}
	}
	return nil
}

// removeUnfinished removes the files that a killed process was writing in a local folder, which no listing shows.
func (f folder) removeUnfinished() error {
	root := location.LocalPath(f.bucket.URL())
	if root == "" {
		return nil
	}
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if _, absent := os.Stat(filepath.Join(path, wire.RecordName)); absent == nil && path != root {
			return fs.SkipDir // another run's
		}
		if err == nil && e.Type().IsRegular() && strings.HasPrefix(e.Name(), disk.TemporaryPrefix) {
			err = disk.Remove(path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}
