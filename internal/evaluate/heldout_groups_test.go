package evaluate_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
	"pupil/storage/location"
)

// Of four new series, one is wrong throughout, and one in half of its images. All images of the learned series are right.
func TestNewAndLearnedSeriesAreScoredApart(t *testing.T) {
	folder, classes := t.TempDir(), []string{"banana", "grape"}
	teststudent.Pack(t, filepath.Join(folder, "train"), classes, teststudent.Series(0, 10, classes...)...)
	teststudent.Pack(t, filepath.Join(folder, "test"), classes, slices.Concat(
		teststudent.Series(100, 12, "banana"), teststudent.Series(120, 12, "grape"), teststudent.Series(140, 12, "grape=banana"), teststudent.Series(160, 6, "banana=grape"), teststudent.Series(180, 6, "banana"),
		teststudent.Series(200, 15, classes...))...)
	j, model := teststudent.JobIn(t, folder, true)
	j.Spec.Evaluate.Baselines = false
	evaluate := func(review dataset.Review) *evaluate.Report {
		url, err := location.FromPath(filepath.Join(folder, "train"))
		if err == nil {
			err = review.Write(t.Context(), testbucket.Open(t, url))
		}
		if err != nil {
			t.Fatal(err)
		}
		r, err := evaluate.Evaluate(t.Context(), j, model, evaluate.Config{Threads: 2})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	test, err := j.OpenTest(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	sums, err := test.Sums(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	review := dataset.Review{InSeries: true, Test: test.Digest(), Leaked: 30, Familiar: sums[48:]}
	alone := evaluate(review)
	c := alone.Classifier
	if c.Images != 48 || *c.Accuracy != 30.0/48 || c.Familiar.Images != 30 || c.Familiar.Score != 1 || !c.Range.InSeries || c.Range.High > 0.8 || c.Range.Familiar.High < 0.99 {
		t.Errorf("%+v, with %+v and %+v", c, c.Familiar, c.Range)
	}
	if text := alone.Verdict.Text(); !strings.Contains(text, "62% on series that are new to it, and 100% on 30 further images") {
		t.Error(text)
	}

	review.Series = slices.Collect(slices.Chunk(sums[:48], 12))
	if grouped := evaluate(review).Classifier; grouped.Groups != 4 || grouped.Range.Low > c.Range.Low-0.2 {
		t.Errorf("in %d series the range is %+v, and for single images %+v", grouped.Groups, grouped.Range, c.Range)
	}

	review.Series = [][]string{sums[:48]}
	if one := evaluate(review).Classifier; one.Images != 78 {
		t.Errorf("with only one new series, %d images count", one.Images)
	}

	review.Leaked, review.Familiar = 66, sums[12:]
	if same := evaluate(review).Classifier; same.Images != 78 || !same.Range.SameScenes {
		t.Errorf("with only 12 images of new series: %+v, %+v", same, same.Range)
	}
}
