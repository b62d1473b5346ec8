// Package lookup finds the weights that a user names: a path or URL of a file or a folder, or, where there is no such file, one of pretrained.Names,
// which may also be written as torchvision://NAME, or a model of the Hugging Face hub (see package hubref). A run's folder stands for its best model.
// It is the only way to a download of weights.
package lookup

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
	"pupil/storage/npy"
)

// Scheme begins the URL of weights that torchvision publishes: torchvision://resnet18.
const Scheme = "torchvision://"

// Open finds and reads what a user has named; see weights.Locator.Open.
func Open(ctx context.Context, address string, o weights.Options) (*weights.Model, error) {
	return weights.Locator(Locate).Open(ctx, address, o)
}

// Copy puts a model of the hub into o.Copy; see weights.Locator.Copy.
func Copy(ctx context.Context, address string, o weights.Options) error {
	return weights.Locator(Locate).Copy(ctx, address, o)
}

// CopyImageTower is Copy without a model's text tower; see weights.Locator.CopyImageTower.
func CopyImageTower(ctx context.Context, address string, o weights.Options) (names []string, err error) {
	return weights.Locator(Locate).CopyImageTower(ctx, address, o)
}

// Locate is a weights.Locator. Weights of torchvision are downloaded now, the files of a model of the Hugging Face hub when they are first read.
func Locate(ctx context.Context, address string, o weights.Options) (*weights.Model, error) {
	if npy.Named(address) {
		return nil, fmt.Errorf("%w: %s is a file of features; only the --teacher of train, init and check takes one", weights.ErrFormat, location.Redact(address))
	}
	find := inStorage
	if hubref.Names(address, "") {
		if m, err := weights.InCopy(ctx, address, o); m != nil || err != nil {
			return m, err
		}
		find = onHub
	}
	m, err := find(ctx, address, o)
	if errors.Is(err, storage.ErrNotFound) && !hubref.Names(address, "") && hubref.Resembles(address, "") {
		return nil, notFound{fmt.Errorf("there is no file or folder %s; for a model on the Hugging Face hub, write %s%[1]s", address, hubref.Scheme)}
	}
	if err != nil {
		return m, err
	}
	return m, m.Apply(ctx, o)
}

func inStorage(ctx context.Context, address string, o weights.Options) (_ *weights.Model, err error) {
	inFile := weights.InFile
	if name, published := strings.CutPrefix(address, Scheme); published || Name(address) {
		if address, err = pretrained.Find(ctx, name, o.Progress); err != nil {
			return nil, err
		}
		inFile = weights.OfTorchvision
	}
	place, err := location.FromPath(address)
	if err != nil {
		return nil, err
	}
	file, alone := "", single(place)
	if alone {
		if place, file, err = location.Split(place); err != nil {
			return nil, err
		}
	}
	folder, err := buckets.Open(ctx, place)
	if err != nil {
		return nil, err
	}
	if alone {
		return inFile(ctx, folder, file)
	}
	return weights.InFolder(ctx, folder, func(name string) (storage.Bucket, error) {
		inner, err := location.Join(place, name)
		if err != nil {
			return nil, err
		}
		return buckets.Open(ctx, inner)
	})
}

// Name reports whether an address is the name of published weights: one that is known, where no file or folder has it.
func Name(address string) bool {
	if !pretrained.Known(address) {
		return false
	}
	_, err := os.Lstat(address)
	return errors.Is(err, os.ErrNotExist)
}

// single distinguishes a file from a folder: on this machine by looking at it, in a store by its extension.
func single(place string) bool {
	u, err := url.Parse(place)
	if err != nil {
		return false
	}
	if location.Local(place) {
		info, err := os.Stat(system.FilePath(u.Path))
		if err == nil {
			return !info.IsDir()
		}
	}
	return weights.IsFile(u.Path)
}

// notFound is an error that counts as storage.ErrNotFound without saying so again.
type notFound struct{ error }

func (e notFound) Unwrap() []error { return []error{e.error, storage.ErrNotFound} }
