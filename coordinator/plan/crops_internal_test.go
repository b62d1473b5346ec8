package plan

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/base/system"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/learn/facecrop"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// TestFaceRounds: every image gets its face, whatever becomes of the cluster's rounds.
func TestFaceRounds(t *testing.T) {
	folder, images := t.TempDir(), 4*system.Cores()+9
	for i := range images {
		testfile.Write(t, fmt.Sprintf("%s/%d.png", folder, i), testface.PNG(t, testface.Draw(96, 96, testface.Face{Person: i, X: 8, Y: 16, Cell: 8})))
	}
	s, err := intake.OpenSource(t.Context(), folder, source.Options{Labels: source.None})
	finder, other := yunet.Open(t.Context(), testface.Finder(t), nil)
	if err := errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	points := testface.Landmarks(32)
	for name, c := range map[string]struct {
		takes  time.Duration
		fails  error
		rounds int
		notice string
	}{
		"quick":   {rounds: 3},
		"slow":    {takes: time.Hour, rounds: 1, notice: "quicker than sending"},
		"failing": {fails: errors.New("it is down"), rounds: 1, notice: "the cluster cannot: it is down"},
	} {
		synctest.Test(t, func(t *testing.T) { // in which only sleeping takes time
			file, err := os.Create(filepath.Join(t.TempDir(), "faces"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			rounds, done := 0, 0
			m := newStages(t, Config{FindFaces: func(ctx context.Context, r FaceRound) (int, error) {
				rounds++
				time.Sleep(c.takes)
				return 3, errors.Join(r.Cropper.Crop(ctx, r.Images[:2], 1, r.Take), c.fails) // the third is left to this machine
			}})
			all := newCrops(&facecrop.Cropper{Finder: finder, Size: 32, Landmarks: points[:]}, s.Images, file, func(n, _ int) { done = n })
			err = m.executor.findFaces(t.Context(), all)
			if said := m.said(); err != nil || rounds != c.rounds || done != images || !strings.Contains(said, c.notice) || c.notice == "" && said != "" {
				t.Errorf("%s: %d rounds, %d done, %q, %v", name, rounds, done, said, err)
			}
			for i, faces := range all.faces {
				if len(faces) != 1 || faces[0].Name != s.Images[i].Name {
					t.Errorf("%s: %s has the faces %v", name, s.Images[i].Name, faces)
				}
			}
		})
	}
}
