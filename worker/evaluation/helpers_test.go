package evaluation_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/progress"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/worker/evaluation"
)

var fruit = []string{"apple", "banana", "lime"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// refused wants an error that the user can mend.
func refused(t *testing.T, err error, want string) {
	t.Helper()
	if !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

func contains(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from:\n%.3000s", want, text)
		}
	}
}

// entrant returns a model that gives three names to apples, bananas and limes, whose images 0 to 3 it has learned. Without names it has no classifier.
func entrant(t *testing.T, name string, names ...string) evaluation.Entrant {
	folder := t.TempDir()
	m := teststudent.Write(t, folder, 1)
	if names != nil {
		f := model.Features{Width: m.Network.Features()}
		for i := range 12 {
			image := teststudent.Fruit(t, fruit[i%3], uint64(i/3))
			f.Add(model.Result{Label: i % 3, Sum: dataset.Sum(image), Pooled: teststudent.Features(t, m, image)})
		}
		head, _, err := model.FitHead(m, f, names, model.DefaultProbeConfig(), 1)
		check(t, err)
		check(t, head.Save(t.Context(), testbucket.Folder(t, folder), model.HeadFile))
	}
	return evaluation.Entrant{Name: name, Model: m}
}

// photos returns a folder of images, which are named as for teststudent.Pack.
func photos(t *testing.T, images ...[]string) []string {
	folder := t.TempDir()
	for _, some := range images {
		for _, image := range some {
			var seed uint64
			_, err := fmt.Sscanf(image, "%d %s", &seed, &image)
			check(t, err)
			class, colour, _ := strings.Cut(image+"="+image, "=")
			colour, _, _ = strings.Cut(colour, "=")
			testfile.Write(t, filepath.Join(folder, class, fmt.Sprint(colour, seed, ".png")), teststudent.Fruit(t, colour, seed))
		}
	}
	return []string{folder}
}

// newRunner returns one that prints its results into a buffer.
func newRunner() (*inference.Runner, *bytes.Buffer) {
	out := new(bytes.Buffer)
	meter := func(what, unit string) *progress.Meter { return progress.New(io.Discard, false, what, unit) }
	return &inference.Runner{Out: out, Err: io.Discard, Meter: meter, Threads: 1}, out
}
