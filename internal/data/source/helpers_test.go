package source_test

import (
	"image"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// grey returns a PNG whose pixels all have one value, with a size of its own.
func grey(t testing.TB, width int, value uint8) []byte {
	m := image.NewGray(image.Rect(0, 0, width, 2))
	for i := range m.Pix {
		m.Pix[i] = value
	}
	return testfile.PNG(t, m)
}

func open(t testing.TB, place string) *source.Source {
	t.Helper()
	s, err := source.Open(t.Context(), place, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// imageNames are those of images below their classes.
func imageNames(s *source.Source, images []source.Image) []string {
	all := make([]string, len(images))
	for i, m := range images {
		if all[i] = m.Name; m.Label >= 0 {
			all[i] = s.Classes[m.Label] + "/" + m.Name
		}
	}
	return all
}

func read(t testing.TB, m source.Image) []byte {
	t.Helper()
	data, err := m.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// found returns the names of a place's images, sorted. Each has one of its own, and can be decoded.
func found(t testing.TB, place string) ([]string, *source.Source) {
	t.Helper()
	s := open(t, place)
	for _, m := range s.Images {
		if _, err := augment.Decode(read(t, m), 3); err != nil {
			t.Errorf("%s: %v", m.Origin, err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	all := imageNames(s, s.Images)
	slices.Sort(all)
	if len(slices.Compact(slices.Clone(all))) < len(all) {
		t.Errorf("%s: two images have one name: %q", place, all)
	}
	return all, s
}
