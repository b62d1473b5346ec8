//go:build slow

package dataset_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
)

// TestManyFiles imports 20,000 small files of 200 classes.
func TestManyFiles(t *testing.T) {
	root := t.TempDir()
	const count, kinds = 20_000, 200
	pixel := filepath.Join(t.TempDir(), "pixel")
	testfile.Write(t, pixel, []byte("P6 1 1 255 \x01\x02\x03"))
	for i := range count {
		path := filepath.Join(root, fmt.Sprintf("c%03d", i%kinds), fmt.Sprintf("%d", i%7), fmt.Sprintf("%d.ppm", i))
		if i < 7*kinds {
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Link(pixel, path); err != nil { // a fifth of the time that files of their own take
			t.Fatal(err)
		}
	}
	s, err := intake.OpenSource(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := mem.New()
	last := 0
	m, refused, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{Progress: func(done, total int) {
		if done != last+1 || total != count {
			t.Errorf("progress %d of %d after %d", done, total, last)
		}
		last = done
	}})
	if err != nil || m.Count != count || len(m.Classes) != kinds || len(refused) != 0 || last != count {
		t.Fatalf("%d images, %d classes, %d refused, progress %d, %v", m.Count, len(m.Classes), len(refused), last, err)
	}
	summary, err := openDataset(t, b).Inspect(t.Context(), dataset.InspectOptions{Decode: true, Workers: 3})
	if err != nil || summary.Count != count || len(summary.Damaged)+len(summary.Broken) != 0 || summary.Formats["PNM"] != count ||
		len(summary.Sides) != 1 || summary.Sides[0] != (dataset.Side{Pixels: 1, Count: count}) {
		t.Errorf("Inspect = %d images, %v, %v, %d broken, %v", summary.Count, summary.Formats, summary.Sides, len(summary.Broken), err)
	}
	for label, n := range summary.Labels {
		if n != count/kinds {
			t.Errorf("class %d has %d images", label, n)
		}
	}
	for shard := range m.Shards { // the classes are mixed: a shard has its share of each
		first, _, err := openDataset(t, b).Sample(t.Context(), shard*1000+int(random.New(random.PurposeTest, uint64(shard)).IntN(900)))
		if err != nil || first.Shard != shard {
			t.Errorf("%+v, %v", first, err)
		}
	}
}
