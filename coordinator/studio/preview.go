package studio

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/internal/base/sleep"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// preview shows with each new checkpoint of a run what its student says to some images that were held out.
func (s *Studio) preview(ctx context.Context, number int, run storage.Bucket) {
	const (
		often  = 2 * time.Second
		images = 12
	)
	p := s.project
	var files []string
	var shown []Picture
	last := -1
	for {
		if sleep.For(ctx, often) != nil {
			return
		}
		if len(files) == 0 {
			shown, files = p.examples(ctx, number, images)
		}
		if len(files) == 0 {
			continue
		}
		infos, err := checkpoint.List(ctx, run)
		at := slices.IndexFunc(infos, func(i checkpoint.Info) bool { return i.Manifest != nil })
		if err != nil || at < 0 || infos[at].Step == last {
			continue
		}
		last = infos[at].Step
		if accuracy, judged := infos[at].Manifest.Metrics[job.MetricHeldOut]; judged {
			s.addAccuracy(last, accuracy)
		}
		if answers, err := s.soFar(ctx, number, run, last, files); err == nil && len(answers) == len(shown) {
			for i := range answers {
				answers[i].Picture = shown[i]
			}
			s.change(func(t *Training) { t.Samples = answers })
		} else if err != nil && ctx.Err() == nil { // the checkpoint may have gone meanwhile
			s.config.Logger.Debug("interim predictions", "step", last, "err", err)
		}
	}
}

// soFar are the answers of a checkpoint's student.
func (s *Studio) soFar(ctx context.Context, number int, run storage.Bucket, step int, files []string) ([]Answer, error) {
	folder := s.project.training(number, "so-far")
	defer os.RemoveAll(folder)
	to, err := openFolder(ctx, folder)
	if err != nil {
		return nil, err
	}
	if _, err := local.ExportStudent(ctx, run, step, to); err != nil {
		return nil, err
	}
	return s.classify(ctx, nil, folder, append([]string{"--top", "1", "--threads", "1", "--threshold", "0"}, files...)...)
}

// examples are some of the held-out images that are still where they were, of all classes.
func (p *Project) examples(ctx context.Context, number, most int) (some []Picture, files []string) {
	test, err := openPacked(ctx, p.training(number, jobFolder, dataset.SplitTest))
	if err != nil {
		return nil, nil
	}
	numbers, err := test.Spread(ctx, most)
	if err != nil {
		return nil, nil
	}
	for _, n := range numbers {
		sample, _, err := test.Sample(ctx, n)
		if err != nil {
			return nil, nil
		}
		class, name, _ := strings.Cut(sample.Name, "/")
		image := Picture{class, name}
		if file, err := p.file(image); err == nil {
			if _, err := os.Stat(file); err == nil {
				some, files = append(some, image), append(files, file)
			}
		}
	}
	return some, files
}

func openFolder(ctx context.Context, folder string) (storage.Bucket, error) {
	url, err := location.FromPath(folder)
	if err != nil {
		return nil, err
	}
	return location.Open(ctx, url)
}
