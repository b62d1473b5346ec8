package testcluster_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"image"
	"image/color"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/storage/dir"
	"pupil/storage/safetensors"
)

// clothes is a folder with so many images of each class in few/train, ten in few/test, and the others in many.
func clothes(t *testing.T, labels int) string {
	t.Helper()
	folder := t.TempDir()
	b, err := dir.New(filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-mnist", "test"))
	if err != nil {
		t.Fatal(err)
	}
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	counts := map[int]int{}
	for i := range d.Count() {
		s, data, err := d.Sample(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		place := "many"
		if counts[s.Label]++; counts[s.Label] <= labels {
			place = fmt.Sprint("few/train/", s.Label)
		} else if counts[s.Label] <= labels+10 {
			place = fmt.Sprint("few/test/", s.Label)
		}
		testfile.Write(t, filepath.Join(folder, place, fmt.Sprint(i, filepath.Ext(s.Name))), data)
	}
	return folder
}

// writeImages writes what the guides expect a reader to have: photos, few, many, sample and new.jpg, and for the other tasks scenes, leaves and their tables.
func writeImages(t *testing.T, folder string) {
	all := t.TempDir()
	classes, counts := makeUnlabelled(t, all), map[string]int{}
	tags, labels := []byte("file,tags\n"), []byte("file,severity\n")
	for i, name := range slices.Sorted(maps.Keys(classes)) {
		class, data := classes[name], testfile.Read(t, filepath.Join(all, name))
		place := "many"
		if counts[class]++; counts[class] <= 3 {
			place = "few/" + class
		} else if counts[class] > 17 {
			place = "sample/" + class
		}
		testfile.Write(t, filepath.Join(folder, place, name), data)
		testfile.Write(t, filepath.Join(folder, "photos", class, name), data)
		testfile.Write(t, filepath.Join(folder, "new.jpg"), data)
		testfile.Write(t, filepath.Join(folder, "scenes", name), data)
		testfile.Write(t, filepath.Join(folder, "leaves", name), data)
		tags = fmt.Appendf(tags, "%s,%s\n", name, map[string]string{"Bag": "sea", "Sneaker": "sea;sunset", "Trouser": "trees"}[class])
		labels = fmt.Appendf(labels, "%s,%d\n", name, len(class)/2+i%2)
	}
	testfile.Write(t, filepath.Join(folder, "scenes", "tags.csv"), tags)
	testfile.Write(t, filepath.Join(folder, "leaves", "labels.csv"), labels)
}

// detecting gives a student's own classifier a detector of random directions.
func detecting(t *testing.T, m *model.Model) *novelty.Detector {
	t.Helper()
	r, features := random.New(random.PurposeTest, 31), make([]float32, 40*m.Network.Features())
	for i := range features {
		features[i] = float32(r.Float64())
	}
	d, f := novelty.Fit(features, nil, m.Network.Features()), &safetensors.File{Metadata: map[string]string{"student": m.Digest}}
	d.Put(f)
	if err := safetensors.Put(t.Context(), m.Folder, model.NoveltyFile, f); err != nil {
		t.Fatal(err)
	}
	return d
}

// writeShapes draws red discs and blue squares on noise: some with their masks or boxes in few, and others without in many.
func writeShapes(t *testing.T, folder, task string, few, many int) {
	const width, height, radius = 96, 64, 11
	colours := []color.RGBA{{200, 60, 60, 255}, {60, 90, 220, 255}}
	for i := range few + many {
		r, frame := random.New(random.PurposeTest, uint64(i)), image.Rect(0, 0, width, height)
		photo, mask, boxes := image.NewRGBA(frame), image.NewGray(frame), []byte{}
		for k := range width * height {
			photo.Set(k%width, k/width, color.Gray{uint8(100 + r.IntN(60))})
		}
		for column := range 3 {
			class, x, y := (i+column)%2, 32*column+12+r.IntN(8), 12+r.IntN(40)
			boxes = fmt.Appendf(boxes, "%d %g %g %g %g\n", class, float64(x)/width, float64(y)/height, 2.0*radius/width, 2.0*radius/height)
			for k := range 4 * radius * radius {
				if dx, dy := k%(2*radius)-radius, k/(2*radius)-radius; class == 1 || dx*dx+dy*dy < radius*radius {
					photo.Set(x+dx, y+dy, colours[class])
					mask.Set(x+dx, y+dy, color.Gray{uint8(class + 1)})
				}
			}
		}
		write := func(place, ending string, data []byte) {
			testfile.Write(t, filepath.Join(folder, place, fmt.Sprint(i, ending)), data)
		}
		switch {
		case i >= few:
			write("many", ".png", testfile.PNG(t, photo))
			continue
		case task == "masks":
			write("few/masks", ".png", testfile.PNG(t, mask))
		default:
			write("few/labels", ".txt", boxes)
		}
		write("few/images", ".png", testfile.PNG(t, photo))
	}
	testfile.Write(t, filepath.Join(folder, "few", "classes.txt"), []byte(map[string]string{"masks": "background\n"}[task]+"disc\nsquare\n"))
}

// makeUnlabelled writes images under names that reveal nothing, and returns their classes.
func makeUnlabelled(t testing.TB, heap string) map[string]string {
	t.Helper()
	truth := map[string]string{}
	add := func(file string, data []byte) {
		name := fmt.Sprintf("%.6x%s", sha256.Sum256([]byte(file)), path.Ext(file))
		testfile.Write(t, filepath.Join(heap, name), data)
		truth[name] = path.Base(path.Dir(file))
	}
	if folder := os.Getenv("PICTURES"); folder != "" {
		files, _ := filepath.Glob(filepath.Join(folder, "*", "*"))
		for _, file := range files {
			add(file[len(folder):], testfile.Read(t, file))
		}
		return truth
	}
	wanted := map[string]int{"Bag": 24, "Sneaker": 24, "Trouser": 24}
	shard := tar.NewReader(bytes.NewReader(testfile.Read(t, filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist/test/shard-00000.tar"))))
	for h, err := shard.Next(); err == nil; h, err = shard.Next() {
		if wanted[path.Dir(h.Name)]--; wanted[path.Dir(h.Name)] >= 0 {
			data, _ := io.ReadAll(shard) // from memory
			add(h.Name, data)
		}
	}
	return truth
}

// stripes draws an image of stripes that go down or across, with noise of its own.
func stripes(t *testing.T, path string, down bool, n uint64) {
	t.Helper()
	const size = 32
	r := random.New(random.PurposeTest, 27, n)
	width, shift := 3+r.IntN(4), r.IntN(8)
	m := image.NewRGBA(image.Rect(0, 0, size, size))
	for y := range size {
		for x := range size {
			at := y
			if down {
				at = x
			}
			v := 60 + 120*((at+shift)/width%2) + r.IntN(50)
			m.SetRGBA(x, y, color.RGBA{uint8(v), uint8(v * 3 / 4), uint8(r.IntN(90)), 255})
		}
	}
	testfile.Write(t, path, testfile.PNG(t, m))
}

// labelClothes writes tags.csv and height.csv for the images in a folder of clothes. The height is that at which they are worn.
func labelClothes(t *testing.T, folder string) {
	kinds := []struct{ tags, height string }{
		{"top", "130"},
		{"long", "55"},
		{"top;sleeves", "130"},
		{"top;long", "100"},
		{"top;sleeves", "120"},
		{"shoe", "2,5"},
		{"top;sleeves", "130"},
		{"shoe", "4"},
		{"", "90"},
		{"shoe", "8"},
	}
	files, _ := filepath.Glob(filepath.Join(folder, "*", "*"))
	tags, heights := []byte("file,tags\n"), []byte("file;height\n")
	for _, file := range files {
		kind, name := kinds[filepath.Base(filepath.Dir(file))[0]-'0'], filepath.Base(file)
		tags, heights = fmt.Appendf(tags, "%s,%s\n", name, kind.tags), fmt.Appendf(heights, "%s;%s\n", name, kind.height)
	}
	testfile.Write(t, filepath.Join(folder, "..", "tags.csv"), tags)
	testfile.Write(t, filepath.Join(folder, "..", "height.csv"), heights)
}

// untrained is the folder of a network whose weights and running statistics are random.
func untrained(t *testing.T, architecture string, size int) (string, *model.Model) {
	t.Helper()
	c := nn.ModelConfig{
		Architecture: architecture, Width: 1, Outputs: 10, Size: size, Channels: 3,
		Normalize: &nn.Normalize{Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225}},
		Classes:   strings.Split("a b c d e f g h i j", " "),
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 7)
	r := random.New(random.PurposeTest, 7)
	for _, b := range n.Buffers() {
		for i := range s.Buffers[b.Offset:][:b.Len] {
			if strings.HasSuffix(b.Name, "running_var") {
				s.Buffers[b.Offset+i] = float32(r.Uniform(0.5, 1))
			} else {
				s.Buffers[b.Offset+i] = float32(0.1 * r.Normal())
			}
		}
	}
	folder := t.TempDir()
	b := testbucket.Folder(t, folder)
	if err := nn.SaveFolder(t.Context(), b, n, s, c, nil); err != nil {
		t.Fatal(err)
	}
	m, err := inference.Open(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	return folder, m
}
