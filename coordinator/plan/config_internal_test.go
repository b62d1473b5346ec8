package plan

import (
	"errors"
	"fmt"
	"image/color"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/tools/testfile"
)

func TestPack(t *testing.T) {
	root := t.TempDir()
	for i := range 20 {
		img(t, filepath.Join(root, "rose", fmt.Sprint(i, ".png")), color.RGBA{200, uint8(i), 0, 255})
		img(t, filepath.Join(root, "tulip", fmt.Sprint(i, ".png")), color.RGBA{0, uint8(i), 200, 255})
	}
	img(t, filepath.Join(root, "tulip", "rose.png"), color.RGBA{200, 3, 0, 255})
	for name, text := range map[string]string{"broken.jpg": "no picture", "notes.txt": "", "film.mov": ""} {
		testfile.Write(t, filepath.Join(root, "rose", name), []byte(text))
	}
	m := packed(t, Config{Pictures: root})
	w := m.d.requirements()
	p := w.Pictures
	if p.Train+p.Held != 41 || p.Held < 8 || m.d.survey.side != 30 || p.Channels != 3 || len(p.Classes) != 2 || w.Test != "test" {
		t.Errorf("the requirements are %+v", w)
	}
	if len(m.made().LeftOut) != 1 || !strings.HasSuffix(m.made().LeftOut[0].Picture, "broken.jpg") {
		t.Errorf("left out: %v", m.made().LeftOut)
	}
	said := strings.Join(m.warnings, "\n")
	for _, want := range []string{"1 .mov, 1 .txt", "rose/3.png", "tulip/rose.png"} {
		if !strings.Contains(said, want) {
			t.Errorf("the warnings do not say %q: %s", want, said)
		}
	}
}

// A teacher is an expert if it has the images' classes, in any order.
func TestExpert(t *testing.T) {
	root := t.TempDir()
	for i := range 10 {
		img(t, filepath.Join(root, []string{"Bag", "Coat"}[i%2], fmt.Sprint(i, ".png")), color.RGBA{200, uint8(20 * i), 0, 255})
	}
	for classes, want := range map[string]bool{"Coat Bag": true, "Coat Bag Dress": false, "": false} {
		v := &surveyor{planner: newStages(t, Config{Pictures: root}).planner, survey: &survey{}}
		v.given.model = &recipe.Model{Classes: strings.Fields(classes)}
		if err := v.readImages(t.Context()); err != nil || v.given.expert != want {
			t.Errorf("with the classes %q: expert %t, error %v", classes, v.given.expert, err)
		}
	}
}

// TestPackSplits: folders for training and tests are used as they are, and what only one of them has is reported.
func TestPackSplits(t *testing.T) {
	root := t.TempDir()
	for i, name := range []string{"train/cat/1", "train/cat/2", "train/dog/3", "train/dog/4", "test/cat/5", "test/fox/6"} {
		img(t, filepath.Join(root, name+".png"), color.Gray{uint8(40 * i)})
	}
	m := packed(t, Config{Pictures: root})
	w := m.d.requirements()
	if w.Pictures.Train != 4 || w.Pictures.Held != 2 || w.Pictures.Channels != 1 || !slices.Equal(m.made().Classes, []string{"cat", "dog"}) {
		t.Errorf("the requirements are %+v, the result %+v", w, m.made())
	}
	if said := strings.Join(m.warnings, "\n"); !strings.Contains(said, "fox") || !strings.Contains(said, "dog") {
		t.Errorf("warnings: %s", said)
	}
}

func TestFree(t *testing.T) {
	root := t.TempDir()
	images, full := filepath.Join(root, "pictures"), filepath.Join(root, "full")
	img(t, filepath.Join(images, "a", "1.png"), color.White)
	img(t, filepath.Join(full, "1.png"), color.White)
	for folder, want := range map[string]string{
		filepath.Join(root, "new"): "", filepath.Join(root, "pictures2"): "", full: "already exists", images: "is inside",
		filepath.Join(images, "job"): "is inside", "s3://bucket/job": "a URL",
	} {
		c := Config{Pictures: images, Folder: folder}
		if want == "" {
			if err := c.free(); err != nil {
				t.Errorf("%s: %v", folder, err)
			}
			continue
		}
		if _, err := Make(t.Context(), c); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one that says %q", folder, err, want)
		}
	}
}

// TestMove: an empty folder makes room, one with something in it does not.
func TestMove(t *testing.T) {
	root := t.TempDir()
	made, place := filepath.Join(root, "made"), filepath.Join(root, "place")
	img(t, filepath.Join(made, "1.png"), color.White)
	if err := os.Mkdir(place, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := move(made, place); err != nil {
		t.Fatal(err)
	}
	img(t, filepath.Join(made, "2.png"), color.White)
	if err := move(made, place); err == nil {
		t.Error("a folder with an image was replaced")
	}
	if _, err := os.Stat(filepath.Join(place, "1.png")); err != nil {
		t.Error(err)
	}
	t.Chdir(t.TempDir())
	if err := (Config{Pictures: place, Folder: "."}).free(); err == nil || !strings.Contains(err.Error(), "is the current folder") {
		t.Errorf("the current folder: %v", err)
	}
}

func TestJobName(t *testing.T) {
	for folder, want := range map[string]string{
		"flowers": "flowers", "my flowers": "my-flowers", "Blüten": "Blüten", "Blu\u0308ten": "Blüten", "花": "花", "..": "pictures", "-x.": "x", strings.Repeat("a", 80): strings.Repeat("a", 64),
	} {
		if got := jobName(folder); got != want {
			t.Errorf("jobName(%q) = %q, want %q", folder, got, want)
		}
	}
}

// TestStep: on a busy machine the processor time counts, on an idle one the clock's.
func TestStep(t *testing.T) {
	idle := stopwatch{seconds: []float64{5, 1, 1, 0.5, 0.6, 0.5}, processor: []float64{9, 2, 2, 0.9, 0.9, 0.9}}
	if step, busy := idle.step(2); step != 0.5 || busy {
		t.Errorf("idle: a step takes %v s, busy %v", step, busy)
	}
	idle.seconds = []float64{5, 9, 9, 2, 3, 2.5}
	if step, busy := idle.step(2); step < 0.5 || step > 0.55 || !busy {
		t.Errorf("busy: a step takes %v s, busy %v", step, busy)
	}
	for wall, want := range map[float64]float64{3.7: 3.7, 0.9: 3.6} { // the second median has missed the quota's pauses
		idle.seconds = []float64{wall}
		if step, busy := idle.step(0.25); step != want || busy {
			t.Errorf("on a quarter of a core: a step takes %v s, want %v; busy %v", step, want, busy)
		}
	}
}
