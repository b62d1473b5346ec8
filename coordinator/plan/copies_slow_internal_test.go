//go:build slow && !race

package plan

import (
	"fmt"
	"path/filepath"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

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
