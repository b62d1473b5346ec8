package feed_test

import (
	"fmt"
	"math"
	"path/filepath"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
	"pupil/worker/feed"
)

// TestTargets: a batch has its images' targets, mixed as the images are. What is unknown for either image of a pair is unknown for both.
func TestTargets(t *testing.T) {
	labels := []string{`{"yes":["sea"]}`, `{"yes":["sea","trees"]}`, `{"yes":[]}`, `{"yes":["trees"],"unknown":["sea"]}`, ""}
	encoded := map[string][2]float64{labels[0]: {1, 0}, labels[1]: {1, 1}, labels[2]: {0, 0}, labels[3]: {-1, 1}, "": {-1, -1}}
	folder, bucket := t.TempDir(), mem.New()
	for i := range 20 {
		testfile.Write(t, filepath.Join(folder, fmt.Sprintf("%02d.png", i)), picture(t, i))
	}
	s, err := intake.OpenSource(t.Context(), folder, source.Options{Labels: source.None})
	if err != nil {
		t.Fatal(err)
	}
	s.Task, s.Classes = target.Tags, []string{"sea", "trees"}
	for i := range s.Images {
		s.Images[i].Target = labels[i%len(labels)]
	}
	if _, _, err := dataset.Import(t.Context(), bucket, s, dataset.ImportOptions{}); err != nil {
		t.Fatal(err)
	}
	d := open(t, bucket)
	for _, mix := range []float64{0, 0.5} {
		const steps, n = 12, 5 // enough for batches to be reused
		f, err := feed.New(feed.Config{Data: d, Order: order(d, 2*n, 2, 5), Views: views(t, nil, weak(t)), Mix: mix}, []int{1}, 0, steps)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error)
		go func() { ended <- f.Run(t.Context()) }()
		for step := range steps {
			b, err := f.Next(t.Context(), 1)
			if err != nil || len(b.Targets) != 2*n {
				t.Fatalf("%+v, %v", b, err)
			}
			for at, got := range b.Targets {
				i := at / 2
				want, other := encoded[b.Samples[i].Target][at%2], encoded[b.Samples[n-1-i].Target][at%2]
				if mix > 0 && min(want, other) < 0 {
					want = -1
				} else if mix > 0 {
					want += b.Shares[i] * (other - want)
				}
				if math.Abs(got-want) > 1e-12 {
					t.Errorf("mix %g, step %d: target %d is %g, want %g", mix, step, at, got, want)
				}
			}
			b.Release()
		}
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
	}
}
