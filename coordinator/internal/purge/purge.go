// Package purge deletes a cluster's run from the storage, with the shared inputs and features that no other run uses. It deletes only files that have
// Pupil's names, or that are in the folder for uploads.
package purge

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/wire"
	"pupil/internal/base/plural"
	"pupil/storage"
	"pupil/storage/location"
)

const featureFiles = `[0-9a-f]{32}/[0-9a-f]{64}\.f(16|32)`

var (
	featureFile = regexp.MustCompile(`^` + featureFiles + `$`)

	// runFile matches what Pupil writes into a run's storage, besides the workers' logs.
	runFile = regexp.MustCompile(`^(` + strings.Join([]string{
		`(run|summary|history|packed)\.json`, `answers\.safetensors`, `mistakes\.png`, `features\.(npy|names\.txt)`, `classes\.csv`,
		`checkpoints/\d{8,}/[^/]+\.(json|safetensors)`,
		`(student|measured)/((config|threshold)\.json|(model|prior|head|novelty)\.safetensors)`,
		`models/(teacher|second|init)/.+`,
		`sample/(manifest\.json|shard-\d+\.(json|tar))`,
		`features/` + featureFiles,
	}, "|") + `)$`)
)

// Plan is what is to be deleted.
type Plan struct {
	run     string
	folders []folder // the run's own is the last
	kept    []string
}

type folder struct {
	bucket storage.Bucket
	files  []storage.Object
}

// refusal is a cluster.ErrRefused that reads as its text alone.
type refusal struct{ error }

func (refusal) Is(target error) bool { return target == cluster.ErrRefused }

// NewPlan finds what belongs to a run, whose storage is at url. root is the coordinators' storage. The state need not have the run.
func NewPlan(ctx context.Context, root string, state *cluster.State, name, url string) (*Plan, error) {
	if r := state.Run(name); r != nil && !r.Phase.Over() {
		return nil, refusal{fmt.Errorf("run %s has not ended; stop it first with coordinator cancel %s", name, name)}
	}
	shared, err := location.Open(ctx, root)
	if err != nil {
		return nil, err
	}
	everything, err := shared.List(ctx, "")
	if err != nil {
		return nil, err
	}
	self, others, err := users(ctx, root, everything, state, name, url)
	if err != nil {
		return nil, err
	}
	if errors.Is(self.unread, storage.ErrUnavailable) {
		return nil, fmt.Errorf("%w; try again when the storage of run %s answers", self.unread, name)
	}
	for _, o := range others {
		if o.active && o.uses(url) {
			return nil, refusal{fmt.Errorf("run %s reads files of run %s; wait for it to end, or cancel it", o.name, name)}
		}
	}
	p := &Plan{run: name}
	for _, key := range sharedFolders(everything) {
		if err := p.addShared(ctx, root, key, self, others); err != nil {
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
		err = p.add(ctx, url, func(key string) bool { return runFile.MatchString(key) || wire.LogWorker(key) != "" })
	}
	return p, err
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

// addShared plans to delete a shared folder if the run is its last user.
func (p *Plan) addShared(ctx context.Context, root, key string, self user, others []user) error {
	url, err := location.Join(root, key)
	if err != nil || !self.uses(url) {
		return err
	}
	if i := slices.IndexFunc(others, func(o user) bool { return o.uses(url) && (o.active || !o.packs) }); i >= 0 {
		p.keep(url, "run "+others[i].name+" uses it")
		return nil
	}
	return p.add(ctx, url, func(file string) bool { return key != wire.FeaturesFolder || featureFile.MatchString(file) })
}

// add plans to delete our files in a folder.
func (p *Plan) add(ctx context.Context, url string, ours func(key string) bool) error {
	b, err := location.Open(ctx, url)
	if err != nil {
		return err
	}
	files, err := b.List(ctx, "")
	if err != nil {
		return err
	}
	all := len(files)
	files = slices.DeleteFunc(files, func(o storage.Object) bool { return !ours(o.Key) })
	if all > len(files) {
		p.keep(url, plural.Count(all-len(files), "file")+" that the run did not write")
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
	d := api.Deletion{Run: p.run, Removed: []api.Removed{}, Kept: append([]string{}, p.kept...)}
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
		for _, o := range f.files {
			if err := f.bucket.Delete(ctx, o.Key); err != nil {
				return err
			}
		}
	}
	return nil
}
