package evaluate

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/task/boxfile"
	"pupil/internal/teach"
)

// detectHeldOut has the job's teacher label the held-out images that the student has not seen. It returns their numbers, and their targets by checksum.
func (e *evaluation) detectHeldOut(ctx context.Context) (numbers []int, targets map[string]string, err error) {
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, nil, err
	}
	numbers = subset.Spread(subset.Where(len(sums), func(i int) bool { return !e.seen[sums[i]] }), teach.MostDetected)
	a, err := teach.AnswersOf(ctx, e.job, e.extraction(ctx))
	if err != nil || len(numbers) == 0 {
		return nil, nil, err
	}
	labels, err := a.Detect(ctx, e.job, e.extraction(ctx), e.test, numbers, func(done int) { e.report("%d of %d held-out images", done, len(numbers)) })
	if err != nil {
		return nil, nil, err
	}
	targets = map[string]string{}
	for _, image := range numbers {
		if label, found := labels[image]; found {
			targets[sums[image]] = label
		}
	}
	return numbers, targets, nil
}

// labelHeldOut is detectHeldOut for a teacher that may be a file.
func (e *evaluation) labelHeldOut(ctx context.Context) (numbers []int, targets map[string]string, err error) {
	file := e.job.TeacherFile
	if file == nil {
		return e.detectHeldOut(ctx)
	}
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, nil, err
	}
	numbers = subset.Spread(subset.Where(len(sums), func(i int) bool { return !e.seen[sums[i]] && file.Has(dataset.Key(sums[i])) }), calibrating)
	targets = map[string]string{}
	for _, sum := range subset.Pick(sums, numbers) {
		if targets[sum], err = boxfile.Target(file, dataset.Key(sum), e.job.Data.Manifest().Classes); err != nil {
			return nil, nil, err
		}
	}
	return numbers, targets, nil
}
