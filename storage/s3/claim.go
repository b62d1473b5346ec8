package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"

	"pupil/internal/base/sleep"
	"pupil/storage"
)

// Some stores do not honour If-None-Match when an object is put: they write over what there is, or refuse the header. There the writers
// of an object agree by claims, small objects next to it. The first claim by the store's clock has the object; when it is written, the claim
// goes, and who comes later finds the object. This relies on a store whose lists have what was put before, and on clocks of its
// machines that differ by less than claimTime.
const (
	claimTime = 2 * time.Second  // after that no earlier claim can appear
	claimLife = 60 * time.Second // of a writer that has died
	putTime   = claimLife / 2    // that a writer has for the object
	lookTime  = 200 * time.Millisecond
)

// condition is what a store makes of If-None-Match.
type condition int

const (
	unknown condition = iota
	honoured
	ignored
	refused
)

// conditions remembers it. Only who creates something asks.
type conditions struct {
	mu   sync.Mutex
	does condition
}

// condition puts an object twice, the first time that it is asked for: the second time must fail.
func (b *Bucket) condition(ctx context.Context, name string) (condition, error) {
	b.conditions.mu.Lock()
	defer b.conditions.mu.Unlock()
	if b.conditions.does != unknown {
		return b.conditions.does, nil
	}
	probe := name + ".probe-" + rand.Text()
	does := ignored
	for range 2 {
		err := b.put(ctx, probe, []byte("probe"), unlessThere())
		status := minio.ToErrorResponse(err).StatusCode
		if status == http.StatusPreconditionFailed || status == http.StatusConflict {
			does = honoured
			break
		}
		if status == http.StatusNotImplemented || status == http.StatusBadRequest {
			does = refused
			break
		}
		if err != nil {
			return unknown, err
		}
	}
	if does != refused {
		_ = b.core.RemoveObject(ctx, b.config.Bucket, probe, minio.RemoveObjectOptions{}) // what is left is in nobody's way
	}
	b.conditions.does = does
	return does, nil
}

// unlessThere are the options of an object that is new.
func unlessThere() minio.PutObjectOptions {
	o := contentType
	o.SetMatchETagExcept("*")
	return o
}

// claim is Create for a store that does not honour If-None-Match.
func (b *Bucket) claim(ctx context.Context, key, name string, data []byte) error {
	for {
		if done, err := b.there(ctx, key, data); done {
			return err
		}
		own := key + ".claim-" + rand.Text()
		began := time.Now()
		if err := b.put(ctx, b.prefix+own, nil, contentType); err != nil {
			return err
		}
		first, err := b.firstClaim(ctx, key, own)
		if err == nil && first == own {
			var done bool
			if done, err = b.there(ctx, key, data); !done { // else somebody was done before this claim
				within, cancel := context.WithDeadline(ctx, began.Add(putTime))
				err = b.put(within, name, data, contentType)
				cancel()
			}
		}
		if e := b.Delete(context.WithoutCancel(ctx), own); err != nil || e != nil || first == own {
			return errors.Join(err, e)
		}
		if err := sleep.For(ctx, lookTime); err != nil { // the first one is about to write
			return err
		}
	}
}

// there says whether there is an object, and then whether that is an error.
func (b *Bucket) there(ctx context.Context, key string, data []byte) (done bool, err error) {
	have, err := storage.ReadAll(ctx, b, key, int64(len(data)))
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return false, nil
	case err == nil && bytes.Equal(have, data):
		return true, nil
	case err == nil, errors.Is(err, storage.ErrSize):
		return true, storage.ErrExists
	}
	return true, err
}

// firstClaim waits until no earlier claim than the own one can appear. Those of writers that have died are removed.
func (b *Bucket) firstClaim(ctx context.Context, key, own string) (string, error) {
	if err := sleep.For(ctx, claimTime); err != nil {
		return "", err
	}
	claims, err := b.List(ctx, key+".claim-")
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(claims, func(o storage.Object) bool { return o.Key == own })
	if i < 0 {
		return "", errors.New("the store does not list an object that was just written")
	}
	now := claims[i].Modified
	first := claims[i]
	for _, o := range claims {
		switch {
		case now.Sub(o.Modified) > claimLife:
			if err := b.Delete(ctx, o.Key); err != nil {
				return "", err
			}
		case cmp.Or(o.Modified.Compare(first.Modified), cmp.Compare(o.Key, first.Key)) < 0:
			first = o
		}
	}
	return first.Key, nil
}
