package sweep

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// packFolds cuts a folder of images into the sweep's folds, and packs two datasets for each seed: test is the seed's fold, train the others.
// Copies of an image are in one fold. It returns their place below folder, with {seed} in it; what was packed before is kept.
func (s *sweep) packFolds(ctx context.Context, images, folder string) (string, error) {
	if s.Folds < max(2, s.Seeds) {
		return "", fmt.Errorf("the sweep file has folds: %d; --images needs one for each of its %d seeds, and 2 at least", s.Folds, s.Seeds)
	}
	all, err := intake.OpenSource(ctx, images, source.Options{})
	if err != nil {
		return "", err
	}
	defer all.Close()
	name := sha256.New()
	fmt.Fprintln(name, s.Folds, s.PerClass)
	for _, m := range all.Images {
		fmt.Fprintln(name, m.Origin, m.Stamp, m.Label)
	}
	folder = filepath.Join(folder, fmt.Sprintf("images-%.6x", name.Sum(nil)))
	place := filepath.Join(folder, "{seed}")
	if exists(filepath.Join(folder, strconv.Itoa(s.Seeds), splitname.Test)) {
		return place, nil
	}
	rest, before := all, []dataset.Image(nil) // the folds after the seed's, and those before it
	for seed := 1; seed <= s.Seeds; seed++ {
		var test *dataset.Source
		if rest, test, err = nextFold(ctx, rest, s.Folds-seed+1); err != nil {
			return "", err
		}
		train := *test
		train.Images = slices.Concat(rest.Images, before)
		before = append(before, test.Images...)
		to := filepath.Join(folder, strconv.Itoa(seed))
		if err := pack(ctx, &train, s.PerClass, filepath.Join(to, splitname.Train)); err != nil {
			return "", err
		}
		if err := pack(ctx, test, 0, filepath.Join(to, splitname.Test)); err != nil {
			return "", err
		}
	}
	return place, nil
}

// nextFold takes one of so many folds from a source.
func nextFold(ctx context.Context, s *dataset.Source, folds int) (rest, fold *dataset.Source, err error) {
	if folds == 1 {
		return &dataset.Source{}, s, nil
	}
	survey, err := s.Survey(ctx, nil)
	if err != nil {
		return nil, nil, err
	}
	rest, fold = s.HoldOut(survey, 1/float64(folds))
	return rest, fold, nil
}

// pack makes a dataset unless it is there. Its folder appears when it is whole.
func pack(ctx context.Context, s *dataset.Source, perClass int, folder string) error {
	if exists(folder) {
		return nil
	}
	part := folder + ".part"
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	url, err := location.FromPath(part)
	if err != nil {
		return err
	}
	bucket, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	if _, _, err := dataset.Import(ctx, bucket, s, dataset.ImportOptions{PerClass: perClass}); err != nil {
		return err
	}
	return os.Rename(part, folder)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
