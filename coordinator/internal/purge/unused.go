package purge

import (
	"context"
	"slices"
	"strings"

	"pupil/coordinator/cluster"
	"pupil/internal/data/exemplar"
	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/location"
)

// Unused finds what belongs to no run in the coordinators' storage: uploads whose job was never submitted, features, and the exemplars that earlier
// releases left behind when they deleted a run.
func Unused(ctx context.Context, root string, state *cluster.State, held ...string) (*Plan, error) {
	everything, err := list(ctx, root)
	if err != nil {
		return nil, err
	}
	all, err := users(ctx, root, everything, state, user{})
	if err != nil {
		return nil, err
	}
	p := &Plan{root: root, held: held, defaults: true}
	for _, key := range sharedFolders(everything) {
		if err := p.addShared(ctx, root, key, nil, all); err != nil {
			return nil, err
		}
	}
	for _, key := range remnants(everything) {
		url, err := location.Join(root, key)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(all, func(u user) bool { return same(u.storage, url) || u.uses(url) }) {
			if err := p.add(ctx, url, runfile.Is); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

// Uploads finds those of some shared folders that no run uses and no client holds.
func Uploads(ctx context.Context, root string, state *cluster.State, keys []string, held ...string) (*Plan, error) {
	p := &Plan{root: root, held: held}
	if len(keys) == 0 {
		return p, nil
	}
	everything, err := list(ctx, root)
	if err != nil {
		return nil, err
	}
	all, err := users(ctx, root, everything, state, user{})
	for _, key := range sharedFolders(everything) {
		if err == nil && slices.Contains(keys, key) {
			err = p.addShared(ctx, root, key, nil, all)
		}
	}
	return p, err
}

// remnants are the folders that have exemplars, but no record and no student.
func remnants(everything []storage.Object) []string {
	var keys []string
	whole := map[string]bool{}
	for _, o := range everything {
		switch folder, file, _ := strings.Cut(o.Key, "/"); {
		case file == wire.RecordName || file == wire.StudentFolder+"/model.safetensors":
			whole[folder] = true
		case strings.HasPrefix(file, exemplar.Folder+"/") && runfile.Is(file):
			keys = append(keys, folder)
		}
	}
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return whole[key] })
}
