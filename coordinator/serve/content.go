package serve

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/checksum"
	"pupil/storage/location"
)

// featurePack matches the key of a file of features, and finds the SHA-256 that it is named by.
var featurePack = regexp.MustCompile(`(?:^|/)[0-9a-f]{32}/([0-9a-f]{64})\.f(?:16|32)$`)

// acceptContent decides whether a key of the coordinators' storage may get the bytes with a SHA-256, whatever the role. A name that stands for some content takes
// only that content, which also replaces a damaged file. Any other file that runs share is written once, except in a dataset that is being packed.
func (s *server) acceptContent(ctx context.Context, root storage.Bucket, key, sum string) error {
	if m := featurePack.FindStringSubmatch(key); m != nil {
		return expect(key, sum, m[1])
	}
	parts := strings.SplitN(key, "/", 3)
	switch {
	case parts[0] != wire.InputsFolder && parts[0] != wire.FeaturesFolder:
		return nil
	case len(parts) == 3 && checksum.NameOf("/"+path.Join(parts[:2]...)) != "":
		return acceptUpload(ctx, storage.Prefix(root, path.Join(parts[:2]...)), parts[2], sum)
	case s.packsInto(key):
		return nil
	}
	return once(ctx, root, key, sum)
}

// acceptUpload is acceptContent for a file in a folder that is named by its content.
func acceptUpload(ctx context.Context, folder storage.Bucket, file, sum string) error {
	if file == checksum.List {
		return expect(file, sum[:32], checksum.NameOf(folder.URL()))
	}
	sums, err := checksum.Listed(ctx, folder)
	if sums != nil {
		return expect(file, sum, sums[file])
	}
	if err == nil || errors.Is(err, checksum.ErrDamaged) {
		sums, err = checksum.OfHubModel(ctx, folder)
	}
	switch {
	case err != nil:
		return err
	case file == checksum.Source:
		if sound, err := matches(ctx, folder, sums); !sound {
			return err // nil: it may be what is damaged
		}
	case sums != nil:
		return expect(file, sum, sums[file])
	}
	return once(ctx, folder, file, sum)
}

// matches reports whether there are sums, and a folder's files have them.
func matches(ctx context.Context, folder storage.Bucket, sums map[string]string) (bool, error) {
	for file, want := range sums {
		if got, err := checksum.Of(ctx, folder, file); got != want {
			if errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrKey) {
				err = nil
			}
			return false, err
		}
	}
	return sums != nil, nil
}

func expect(key, sum, want string) error {
	if sum == want {
		return nil
	}
	return fmt.Errorf("%w: the name of %s stands for other content than was sent; if the file has changed meanwhile, submit the job again", storage.ErrExists, key)
}

// once refuses other bytes for a file that exists.
func once(ctx context.Context, b storage.Bucket, key, sum string) error {
	have, err := checksum.Of(ctx, b, key)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil
	case err == nil && have != sum:
		return fmt.Errorf("%w: %s has other content, which runs may share; if it is damaged, submit with the coordinators' release, which replaces it",
			storage.ErrExists, key)
	}
	return err
}

// packsInto reports whether a key is in a dataset that a run may still be packing.
func (s *server) packsInto(key string) bool {
	return s.someRun(func(r *cluster.Run) bool {
		d := r.Spec.Dataset
		return r.Spec.Pack != nil && !r.Phase.Over() && (s.keyIn(key, d.Train) || s.keyIn(key, d.Validation) || s.keyIn(key, d.Test))
	})
}

// sparesUploads refuses a run that would write into an upload. Its workers may reach the storage without the coordinators.
func (s *server) sparesUploads(sub cluster.Submission) error {
	written := [][2]string{{"storage", sub.Storage}}
	if sub.Spec.Pack != nil && !sub.Spec.Trains() {
		d := sub.Spec.Dataset
		written = append(written, [][2]string{{"dataset.train", d.Train}, {"dataset.validation", d.Validation}, {"dataset.test", d.Test}}...)
		written = append(written, [2]string{"pack.listing", wire.ListingFolder(sub.Spec)})
	}
	for _, w := range written {
		key, _ := location.Relative(w[1], s.config.Storage)
		if parts := strings.SplitN(key, "/", 3); len(parts) > 1 && checksum.NameOf("/"+path.Join(parts[:2]...)) != "" {
			return refuse(api.Invalid, fmt.Sprintf("%s is %s, an upload that the run would write to; choose another place", w[0], location.Redact(w[1])))
		}
	}
	return nil
}
