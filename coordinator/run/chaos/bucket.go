package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
)

// bucket keeps the runs of a site, and can be struck.
type bucket interface {
	url(name string) string    // where a run of a name lies, as the site's processes see it
	behind(name string) string // the same place, out of reach of faults
	inject(context.Context, Kind) error
	restore(Kind) error // undoes inject
	close() error
}

// corrupt changes a byte in the middle of the largest part of a run's newest whole checkpoint, and names the part. An older one must
// be whole, too: a run that has lost its only checkpoint and its workers has nothing to continue from.
func corrupt(ctx context.Context, run string) (string, error) {
	b, err := buckets.Open(ctx, run)
	if err != nil {
		return "", err
	}
	all, err := checkpoint.List(ctx, b)
	if err != nil {
		return "", err
	}
	var whole []int // steps
	for _, i := range all {
		if _, err := checkpoint.Verify(ctx, b, i.Step); err == nil {
			whole = append(whole, i.Step)
		}
		if len(whole) == 2 {
			break
		}
	}
	if len(whole) < 2 {
		return "", errors.New("there are not yet two intact checkpoints")
	}
	parts, err := b.List(ctx, fmt.Sprintf("%s/%08d/", checkpoint.Folder, whole[0]))
	if err != nil {
		return "", err
	}
	parts = slices.DeleteFunc(parts, func(o storage.Object) bool { return !strings.HasSuffix(o.Key, ".safetensors") })
	if len(parts) == 0 {
		return "", errors.New("the newest checkpoint has no parts here")
	}
	part := slices.MaxFunc(parts, func(a, b storage.Object) int { return cmp.Compare(a.Size, b.Size) })
	data, err := storage.ReadSized(ctx, b, part.Key, part.Size)
	if err != nil {
		return "", err
	}
	if len(data) == 0 {
		return "", fmt.Errorf("%s is empty", part.Key)
	}
	data[len(data)/2] ^= 0xff
	return part.Key, storage.WriteAll(ctx, b, part.Key, data)
}
