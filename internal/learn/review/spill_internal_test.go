package review

import (
	"slices"
	"testing"

	"pupil/internal/data/duplicate"
	"pupil/internal/tools/testscene"
)

func TestSpilledThumbnailsComeBack(t *testing.T) {
	s, want := NewSpill(), map[*Pixels]duplicate.Thumbnail{}
	for scene := range 3 {
		p, err := Measure(testscene.View{Scene: scene, Side: 40}.PNG(t))
		if err != nil {
			t.Fatal(err)
		}
		want[p] = p.thumbnail()
		s.Take(p)
	}
	for p := range want {
		if p.thumb != nil || p.thumbnail() != want[p] || s.Err() != nil {
			t.Errorf("a thumbnail has changed, or is still in memory: %v", s.Err())
		}
	}
	s.file.Close()
	for p := range want {
		p.thumbnail()
	}
	if s.Err() == nil {
		t.Error("a failed read is not reported")
	}
}

func TestSpilledMatrixComesBack(t *testing.T) {
	const rows, width = 50, 3
	fill := func(to []float32, i int) { to[i%width] = float32(i) + 0.5 }
	var none *Spill
	want, _ := none.matrix(t.Context(), rows, width, 1, fill)
	s := NewSpill()
	got, err := s.matrix(t.Context(), rows, width, 4, fill)
	if err != nil || s.end.Load() != 4*rows*width || !slices.Equal(got.Copy(nil), want.Copy(nil)) || s.Err() != nil {
		t.Errorf("%d bytes in the file give %v, want %v: %v, %v", s.end.Load(), got.Copy(nil), want.Copy(nil), err, s.Err())
	}
}
