// Package lineage finds the student that an update continues, and merges new images with those that it has learned.
package lineage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

const jobFile = "job.yaml"

// Home returns the folder that stands for a place: the run of a student, or the folder of a job file.
func Home(place string) string {
	place = filepath.Clean(place)
	if info, err := os.Stat(place); err == nil && !info.IsDir() {
		place = filepath.Dir(place)
	}
	if parent := filepath.Join(place, ".."); slices.Contains([]string{wire.StudentFolder, refit.Folder, wire.BestFolder, "job"}, filepath.Base(place)) && has(parent, wire.RecordName) {
		return parent
	}
	return place
}

// Start returns the weights that a job starts from if the user names a place. For a run, those are its student's, since its best model may be a teacher.
func Start(place string) string {
	if has(place, wire.StudentFolder, weights.ConfigFile) && !has(place, weights.ConfigFile) && place != "" {
		return filepath.Join(place, wire.StudentFolder)
	}
	return place
}

// Find opens the student of a run's folder, of a job's last run, or of a folder of its own.
func Find(ctx context.Context, place string) (*Parent, error) {
	if strings.Contains(place, "://") {
		return nil, fmt.Errorf("%s is a URL, but an update starts from a local folder; fetch the run with coordinator download", location.Redact(place))
	}
	if _, err := os.Stat(place); err != nil {
		return nil, fmt.Errorf("%w; give the folder of a job or a run", err)
	}
	switch home := Home(place); {
	case has(home, wire.RecordName):
		return openRun(ctx, home, filepath.Join(home, "job"))
	case has(home, weights.ConfigFile):
		return openStudent(home)
	case has(home, jobFile):
		run, err := lastRun(ctx, home)
		if err != nil {
			return nil, err
		}
		return openRun(ctx, run, home)
	}
	return nil, fmt.Errorf("%s has no %s, %s or student; give the folder of a job or a run first, and then the new images", place, jobFile, wire.RecordName)
}

func has(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// lastRun looks near a job's folder and the current one for the run that has last finished on the job's images.
func lastRun(ctx context.Context, folder string) (last string, err error) {
	spec, err := job.Load(filepath.Join(folder, jobFile), nil)
	if err != nil {
		return "", err
	}
	train, _ := openDataset(ctx, spec.Dataset.Train) // without it, a run is known by the path alone
	var ended time.Time
	for _, run := range nearby(folder, filepath.Join(folder, ".."), ".") {
		student := filepath.Join(run, wire.StudentFolder)
		info, err := os.Stat(filepath.Join(student, weights.ConfigFile))
		if err != nil || !info.ModTime().After(ended) {
			continue
		}
		p, err := openStudent(student)
		if err != nil {
			continue
		}
		record, err := readRecord(run)
		if err == nil && (train == nil && record.Spec.Dataset.Train == spec.Dataset.Train || train != nil && record.Job == spec.Name && p.learned(train)) {
			last, ended = run, info.ModTime()
		}
	}
	if last == "" {
		return "", fmt.Errorf("found no finished run of the job in %s next to it or under runs/; give the run's folder instead, or train it with pupil run", folder)
	}
	return last, nil
}

// nearby lists what is in some folders, and in their runs/.
func nearby(folders ...string) (all []string) {
	for _, folder := range folders {
		for _, parent := range []string{folder, filepath.Join(folder, "runs")} {
			entries, _ := os.ReadDir(parent) // most do not exist
			for _, e := range entries {
				all = append(all, filepath.Join(parent, e.Name()))
			}
		}
	}
	return all
}

func readRecord(run string) (*wire.Record, error) {
	file := filepath.Join(run, wire.RecordName)
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	record, err := wire.DecodeRecord(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; give the folder of a copy of the student instead", file, err)
	}
	return record, nil
}

func openFolder(ctx context.Context, place string) (storage.Bucket, error) {
	url, err := location.FromPath(place)
	if err != nil {
		return nil, err
	}
	return buckets.Open(ctx, url)
}

func openDataset(ctx context.Context, place string) (*dataset.Dataset, error) {
	b, err := openFolder(ctx, place)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, b)
}
