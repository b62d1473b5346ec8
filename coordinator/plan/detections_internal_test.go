package plan

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/learn/featurefile"
	"pupil/internal/task/boxfile"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// detectedFarm has four images, and among them a detector's results for three: a cow that is also taken for a horse, a dog, and a faint kite.
func detectedFarm(t *testing.T) Config {
	folder := t.TempDir()
	for i := range 4 {
		if testfile.Write(t, filepath.Join(folder, fmt.Sprint(i, ".png")), testscene.View{Scene: i}.PNG(t)); i > 0 {
			testfile.Write(t, filepath.Join(folder, "found", fmt.Sprint(i, ".txt")),
				[]byte("1 0.25 0.5 0.5 1 0.6\n0 0.25 0.5 0.5 1 0.9\n2 0.75 0.25 0.5 0.5 0.7\n3 0.75 0.75 0.5 0.5 0.05\n"))
		}
	}
	testfile.Write(t, filepath.Join(folder, "found/classes.txt"), []byte("cow\nhorse\ndog\nkite\n"))
	return Config{Pictures: folder, Teacher: filepath.Join(folder, "found"), Detections: true, Task: target.Boxes}
}

func TestClassesOfDetections(t *testing.T) {
	c := detectedFarm(t)
	for classes, want := range map[string]string{
		"": "only faint boxes: kite", "Cow": "boxes of dog are not learned", "animal=cow|2": "[animal]",
		"cow horse": "no clear box of horse, but some of cow, dog", "cow ox=cow": `to both "cow" and "ox"`,
	} {
		if c.Classes, c.Descriptions = nil, nil; classes != "" {
			c.Classes, c.Descriptions, _ = classname.Split(strings.Fields(classes))
		}
		m := newStages(t, c)
		err := m.pack()
		if got := fmt.Sprint(m.d.split.classes, m.warnings, err); !strings.Contains(got, want) || !errors.Is(err, usage.Err) && m.d.split.unlabelled != 4 {
			t.Errorf("%q: %s, want %s", classes, got, want)
		}
	}
}

// A class that only the annotations have must not be learned as background from the detector's images.
func TestDetectionsBesideAnnotations(t *testing.T) {
	c := detectedFarm(t)
	testfile.Write(t, filepath.Join(c.Pictures, "0.txt"), []byte("0 0.5 0.5 0.2 0.2\n1 0.2 0.2 0.2 0.2\n"))
	testfile.Write(t, filepath.Join(c.Pictures, "classes.txt"), []byte("hen\ncow\nfox\n"))
	m := packed(t, c)
	teacher, err := must(featurefile.Open(t.Context(), m.work.path(boxesFile))).Teach(t.Context(), m.d.split.train.data, nil, [2]string{})
	if err != nil || !slices.Equal(m.d.split.classes, []string{"hen", "cow", "fox"}) || m.d.split.targets != 1 {
		t.Fatalf("%+v, %v", m.d.split, err)
	}
	want := target.Objects{Boxes: []target.Box{{Class: "cow", Box: target.Rect{0, 0, 0.5, 1}}}, Unsought: []string{"hen", "fox"}}.Encode()
	if got, err := boxfile.Target(teacher, dataset.Key(m.d.survey.checksums[0]), m.d.split.classes); got != want {
		t.Errorf("%s, %v", got, err)
	}
	for _, same := range []bool{true, false} {
		if listing, err := Listing(t.Context(), m.Config); err != nil || listing == m.made().Listing != same {
			t.Errorf("the listing is %s, and was %s: %v", listing, m.made().Listing, err)
		}
		testfile.Write(t, filepath.Join(c.Teacher, "1.txt"), nil)
	}
}
