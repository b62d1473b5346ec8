package plan

import (
	"errors"
	"fmt"
	"image"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/tools/testfile"
)

// prepared packs and prepares so many images, in the classes a1 and a2.
func prepared(t *testing.T, count int, draw func(i int) image.Image) (m *stages, p recipe.Pictures, said string, err error) {
	root := t.TempDir()
	for i := range count {
		testfile.Write(t, filepath.Join(root, fmt.Sprint("a", 1+i%2), fmt.Sprint(i, ".png")), testfile.PNG(t, draw(i)))
	}
	m = packed(t, Config{Pictures: root, Folder: filepath.Join(t.TempDir(), "job")})
	v, err := m.chooseViews(t.Context(), m.d)
	return m, v.Pictures, m.said(), err
}

func TestPrepareDrawings(t *testing.T) {
	for tall := range 3 {
		_, p, said, err := prepared(t, 60, func(i int) image.Image {
			m := image.NewNRGBA(image.Rect(0, 0, 10, 10))
			if i < tall {
				m = image.NewNRGBA(image.Rect(0, 0, 10, 30))
			}
			m.Pix[4*i+3] = 255
			return m
		})
		if err != nil || p.Background != "white" || p.Mean < 0.9 || p.Long != (tall > 1) || !p.Whole {
			t.Errorf("%d tall: %+v, %v\n%s", tall, p, err, said)
		}
	}
}

func TestImagesThatAreAllAlikeAreShown(t *testing.T) {
	m, _, _, err := prepared(t, 6, func(i int) image.Image { return image.NewGray(image.Rect(0, 0, 20+i, 20)) })
	if _, missing := os.Stat(m.Folder + "-alike.png"); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), "job-alike.png") || missing != nil {
		t.Errorf("%v; the sheet: %v", err, missing)
	}
}
