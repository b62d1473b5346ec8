package newjob

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"path/filepath"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
	"pupil/storage/dataset"
)

// augmented is a photo after one of the eight symmetries of a square, and a little brighter with each.
func augmented(t *testing.T, photo, way int) []byte {
	t.Helper()
	const side = 32
	decoded, err := png.Decode(bytes.NewReader(testscene.View{Scene: photo, Side: side}.PNG(t)))
	if err != nil {
		t.Fatal(err)
	}
	m := image.NewGray(decoded.Bounds())
	for i, v := range decoded.(*image.Gray).Pix {
		x, y := []int{i % side, side - 1 - i%side}[way&1], []int{i / side, side - 1 - i/side}[way>>1&1]
		if way&4 != 0 {
			x, y = y, x
		}
		m.Pix[y*side+x] = uint8(min(255, int(v)+5*way))
	}
	return testfile.PNG(t, m)
}

// TestCopiesAreHeldOutTogether: for each task, whether their names or only their pixels give them away. A crop may have lost a tag or an object.
func TestCopiesAreHeldOutTogether(t *testing.T) {
	const photos, each = 24, 3
	for kind, copyOf := range map[string]func(photo, k int) (string, []byte){
		"named": func(photo, k int) (string, []byte) {
			return fmt.Sprintf("p%d_jpg.rf.%032x", photo, k), testscene.View{Scene: photo, X: float64(k), Side: 32}.PNG(t)
		},
		"turned": func(photo, k int) (string, []byte) {
			data := augmented(t, photo, (photo+3*k)%8)
			return dataset.Sum(data), data
		},
	} {
		for _, task := range []string{"classes", "tags", "number", "boxes", None} {
			root, groups, table := t.TempDir(), map[string]int{}, "file,label\n"
			for i := range photos * each {
				photo, k := i/each, i%each
				name, data := copyOf(photo, k)
				testfile.Write(t, filepath.Join(root, "images", name+".png"), data)
				if task == "boxes" {
					testfile.Write(t, filepath.Join(root, "labels", name+".txt"), fmt.Appendf(nil, "%d 0.5 0.5 0.4 0.4\n", i%2))
				}
				label := map[string]string{"classes": []string{"a", "b"}[photo%2], "tags": []string{"a", "a;b", "c"}[k], "number": fmt.Sprint(i * 7 % 50)}[task]
				groups[dataset.Sum(data)], table = photo, table+name+".png,"+label+"\n"
			}
			c := Config{Pictures: root, Task: task, HoldOut: 0.25}
			if task == None {
				c.Task, c.Labels = "", None
			} else if task != "boxes" {
				c.Pictures, c.Labels = filepath.Join(root, "images"), filepath.Join(root, "labels.csv")
				testfile.Write(t, c.Labels, []byte(table))
			}
			m := packed(t, c)
			if task == None {
				m.d.teacher.model = &recipe.Model{}
			}
			r := m.reviewed()
			if n := torn(t, m, groups); n > 0 || r.HeldOut < 9 || r.Leaked > 0 || r.InSeries {
				t.Errorf("%s, %s: %d photos on both sides, %+v", kind, task, n, r)
			}
		}
	}
}

// TestCopiesInTheUsersSplit: they are counted, but photos that only have the same number in both splits are not.
func TestCopiesInTheUsersSplit(t *testing.T) {
	root := t.TempDir()
	write := func(name string, data []byte) { testfile.Write(t, filepath.Join(root, name+".png"), data) }
	for i := range 12 {
		class := fmt.Sprintf("/%c/", 'a'+i%2)
		write(fmt.Sprint("train", class, i), augmented(t, i, 0))
		write(fmt.Sprint("train", class, i, "_crop"), augmented(t, 20+i, 0))
		write(fmt.Sprint("val", class, i), augmented(t, 40+i, 0))
	}
	write("val/a/turned", augmented(t, 0, 5))
	write(fmt.Sprintf("train/a/x_jpg.rf.%032x", 1), augmented(t, 60, 0))
	write(fmt.Sprintf("val/a/x_jpg.rf.%032x", 2), augmented(t, 61, 0))
	if r := packed(t, Config{Pictures: root}).reviewed(); r.Leaked != 2 {
		t.Errorf("%+v", r)
	}
}
