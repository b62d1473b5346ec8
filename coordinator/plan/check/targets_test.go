package check_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/check"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/learn/review"
	"pupil/internal/task/tasks"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

const (
	images   = 130
	labelled = 120
)

// reviewed checks images as init does. The features of image i show i % 2 and i % 3, and image 1 is a copy of image 0.
func reviewed(t *testing.T, task string, label func(i int) string) *check.Result {
	t.Helper()
	folder, table, features, r := t.TempDir(), "file,label\n", map[string][]float32{}, random.New(random.PurposeTest)
	for i := range images {
		name, data, row := fmt.Sprintf("%dx%c.png", i, 'a'+i%26), testscene.View{Scene: max(i, 1), Side: 48}.PNG(t), make([]float32, 12)
		for j := range row {
			row[j] = float32(r.Normal())
		}
		row[0], row[1] = row[0]/4+float32(3*(i%2)), row[1]/4+float32(2*(i%3))
		testfile.Write(t, filepath.Join(folder, name), data)
		if features[dataset.Sum(data)] = row; i < labelled {
			table += name + "," + label(i) + "\n"
		}
	}
	labels := filepath.Join(t.TempDir(), "labels.csv")
	testfile.Write(t, labels, []byte(table))
	parts, err := tasks.Read(t.Context(), intake.At(folder, source.Options{Task: task, Labels: labels, Loose: true}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = parts.Close() })
	var all check.Collection
	if _, err := all.Add(t.Context(), parts[0], "", false, nil); err != nil {
		t.Fatal(err)
	}
	seen, matrix, err := all.With(func(take func(string, []float32) error) (err error) {
		for sum, row := range features {
			err = errors.Join(err, take(sum, row))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	result, err := seen.Review(t.Context(), matrix, 3, nil)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestTargets(t *testing.T) {
	for _, c := range []struct {
		task, gist, page string
		label            func(i int) string
	}{
		{"tags", `7xh.png is labelled "all" but looks like "<sea>; all"`, "&lt;sea&gt; is missing", func(i int) string {
			if i%2 == 0 && i != 0 || i == 1 || i == 7 {
				return "all"
			}
			return "<sea>;all"
		}},
		{"number", `7xh.png is labelled "20" but looks like "2"`, "decimal point", func(i int) string {
			if i == 7 {
				return "20"
			} else if i < 2 {
				return fmt.Sprint(2 - i)
			}
			return fmt.Sprint(1 + i%3)
		}},
	} {
		r := reviewed(t, c.task, c.label)
		wrong, next, copies := r.Of(review.Label), r.Of(review.Next), r.Of(review.Duplicate)
		if len(wrong) != 1 || !strings.Contains(r.Highlights()[0], c.gist) {
			t.Errorf("%s: %q\n%+v", c.task, r.Highlights(), wrong)
		}
		if len(copies) != 1 || !copies[0].Conflict {
			t.Errorf("%s: duplicates %+v", c.task, copies)
		}
		if len(next) != 3 || slices.ContainsFunc(next, func(f check.Finding) bool { return f.Files[0][:2] != "12" || f.Suggested == "" }) {
			t.Errorf("%s: next %+v", c.task, next)
		}
		if r.Task != c.task || r.Unlabelled != images-labelled || r.Score.Images != labelled-1 || r.Score.Skill() < 0.7 || !strings.Contains(r.AccuracyText(), "±") {
			t.Errorf("%s\n%s", r.Subject(), r.AccuracyText())
		}
		var page strings.Builder
		if err := r.WritePage(t.Context(), &page); err != nil || !strings.Contains(page.String(), c.page) || strings.Contains(page.String(), "<sea>") {
			t.Errorf("%s: the page lacks %q, or has a tag as markup: %v", c.task, c.page, err)
		}
		testfile.Marshal(t, r)
	}
}
