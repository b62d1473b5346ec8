package dataset_test

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/png"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/mem"
)

func importFolder(ctx context.Context, b storage.Bucket, root string, o dataset.ImportOptions) (dataset.Manifest, error) {
	s, err := intake.OpenSource(ctx, root, source.Options{})
	if err != nil {
		return dataset.Manifest{}, err
	}
	m, _, err := dataset.Import(ctx, b, s, o)
	return m, err
}

// names returns the names of all images of a dataset, in order.
func names(t testing.TB, b storage.Bucket) []string {
	t.Helper()
	d := openDataset(t, b)
	var out []string
	for i := range d.Count() {
		s, _, err := d.Sample(context.Background(), i)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, s.Name)
	}
	return out
}

// TestImportSome packs a part of each class.
func TestImportSome(t *testing.T) {
	root := t.TempDir()
	for i := range 6 {
		testfile.Write(t, filepath.Join(root, classes[i%2], fmt.Sprintf("%d.png", i)), grey(t, i+1, 9))
	}
	b := mem.New()
	m, err := importFolder(t.Context(), b, root, dataset.ImportOptions{ShardSize: 1, PerClass: 1, Skip: 1})
	if got := names(t, b); err != nil || len(m.Shards) != 2 || !slices.Equal(got, []string{"cat/2.png", "dog/3.png"}) {
		t.Errorf("images %q in %d shards, %v", got, len(m.Shards), err)
	}
	for want, o := range map[string]dataset.ImportOptions{"want 0 or more": {Skip: -1}, `class "cat" has 3 images`: {PerClass: 4}} {
		if _, err := importFolder(t.Context(), mem.New(), root, o); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), root) {
			t.Errorf("%v, want an error with %q that names the folder", err, want)
		}
	}
}

func Example() {
	ctx := context.Background()
	b := mem.New()
	w, err := dataset.NewWriter(b, dataset.WriterOptions{ShardSize: 2, Classes: []string{"dark", "light"}})
	if err != nil {
		fmt.Println(err)
	}
	for i, value := range []uint8{0, 255, 0} {
		if err := w.Add(ctx, fmt.Sprintf("%d.png", i), int(value)/255, exampleImage(value)); err != nil {
			fmt.Println(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		fmt.Println(err)
	}
	d, err := dataset.Open(ctx, b)
	if err != nil {
		fmt.Println(err)
	}
	m := d.Manifest()
	fmt.Printf("%d images in %d shards, mean %.3f, std %.3f\n", m.Count, len(m.Shards), m.Mean[0], m.Std[0])
	s, data, err := d.Sample(ctx, 1)
	fmt.Println(s.Name, s.Label, len(data) > 0, err)
	// Output:
	// 3 images in 2 shards, mean 0.333, std 0.471
	// light/1.png 1 true <nil>
}

// exampleImage returns a grey PNG.
func exampleImage(value uint8) []byte {
	m := image.NewGray(image.Rect(0, 0, 4, 4))
	for i := range m.Pix {
		m.Pix[i] = value
	}
	var b bytes.Buffer
	if err := png.Encode(&b, m); err != nil {
		fmt.Println(err)
	}
	return b.Bytes()
}

// An import takes the statistics that a survey has left, and packs the same bytes as without them. A file that has changed since is decoded again.
func TestImportAfterSurvey(t *testing.T) {
	root := t.TempDir()
	write := func(name, from string) {
		testfile.Write(t, filepath.Join(root, name), testfile.Read(t, "../../../augment/testdata/"+from))
	}
	for _, name := range []string{"photo.jpg", "grey.jpg", "orientation-6.jpg", "progressive-420.jpg", "transparent.png"} {
		write(name, name)
	}
	write("changed.jpg", "chroma-444.jpg")
	var sources [2]*dataset.Source
	for i := range sources {
		var err error
		if sources[i], err = intake.OpenSource(t.Context(), root, source.Options{}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := sources[0].Survey(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	write("changed.jpg", "noise-q100.jpg")
	var packs [2]map[string][]byte
	for i, s := range sources {
		b := mem.New()
		if _, _, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{}); err != nil {
			t.Fatal(err)
		}
		packs[i] = content(t, b)
		delete(packs[i], "signatures.bin") // which only a survey gives
	}
	if !maps.EqualFunc(packs[0], packs[1], bytes.Equal) {
		t.Errorf("after a survey the manifest is %s, and without one %s", packs[0]["manifest.json"], packs[1]["manifest.json"])
	}
}
