package review

import (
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
