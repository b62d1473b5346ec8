package studio

import (
	"context"
	"errors"
	"io/fs"
	"maps"

	"pupil/coordinator/studio/album"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
)

// snapshot records the project's images when a training began.
type snapshot struct {
	Classes map[album.Sum]string `json:"classes"` // the folder of each, or the version of its boxes
	Used    map[album.Sum]bool   `json:"used"`    // those in its job, or in that of a student that it continues
}

// snapshot returns that of a training. For one of an earlier build it goes by the packed images.
func (p *Project) snapshot(ctx context.Context, number int) (snapshot, error) {
	s := snapshot{map[album.Sum]string{}, map[album.Sum]bool{}}
	if err := readJSON(p.training(number, snapshotFile), &s); !errors.Is(err, fs.ErrNotExist) {
		return s, err
	}
	for _, split := range []string{splitname.Train, splitname.Test} {
		if folder := p.training(number, jobFolder, split); split == splitname.Train || isFolder(folder) {
			if err := s.addPacked(ctx, folder); err != nil {
				return s, err
			}
		}
	}
	var w request
	if err := readJSON(p.training(number, requestFile), &w); err != nil || w.From >= number {
		return s, err
	}
	return s, p.inherit(ctx, s, w.From)
}

// inherit adds the images that an earlier student has learned, if there is one of that number.
func (p *Project) inherit(ctx context.Context, s snapshot, from int) error {
	if !p.finished(from) {
		return nil
	}
	earlier, err := p.snapshot(ctx, from)
	maps.Copy(s.Used, earlier.Used)
	return err
}

// addPacked adds a dataset's images, and the larger files that some were made from. Their folders stay unknown.
func (s snapshot) addPacked(ctx context.Context, folder string) error {
	packed, err := openPacked(ctx, folder)
	if err != nil {
		return err
	}
	known, err := packed.Known(ctx)
	for _, text := range known {
		var sum album.Sum
		if sum.UnmarshalText([]byte(text)) == nil { // the oldest indexes have none
			s.Classes[sum], s.Used[sum] = "", true
		}
	}
	return err
}

func openPacked(ctx context.Context, folder string) (*dataset.Dataset, error) {
	b, err := openFolder(ctx, folder)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, b)
}

// news returns what has changed since a student was trained; nil if its files are damaged, which its result reports.
func (s *Studio) news(number int) *album.News {
	var w request
	names, err := s.project.names(number)
	if err != nil || readJSON(s.project.training(number, requestFile), &w) != nil || w.Made == nil {
		return nil
	}
	classes := map[string]string{}
	for _, class := range w.Made.Classes {
		classes[class] = names.now(class)
	}
	if s.project.located.Load() {
		return s.boxNews(classes)
	}
	return new(s.album.News(classes))
}
