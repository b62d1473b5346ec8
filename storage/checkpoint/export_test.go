package checkpoint

import (
	"context"
	"time"

	"pupil/storage"
)

// Retain is Prune of all but the newest keep, at the present time.
func Retain(ctx context.Context, b storage.Bucket, keep int) error {
	_, err := Prune(ctx, b, Retention{Last: keep, Grace: DefaultGrace}, time.Now(), false)
	return err
}
