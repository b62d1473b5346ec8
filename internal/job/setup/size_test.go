package setup_test

import "testing"

// TestNeedsPixels has a network for 28 pixels. Its own size changes nothing, so only a lack of evidence can keep the pixels there.
func TestNeedsPixels(t *testing.T) {
	for _, c := range []struct {
		overrides []string
		want      bool
	}{
		{[]string{"student.train_size=28"}, false},
		{[]string{"student.size=64", "student.train_size=28"}, true},
		{[]string{"student.train_size=28", "dataset.test=null"}, true},
		{[]string{"student.train_size=28", "student.outputs=12"}, true},
	} {
		j, weights := fineTune(t, append(c.overrides, "student.choose_size=true")...)
		if got, err := j.NeedsPixels(t.Context(), weights); got != c.want || err != nil {
			t.Errorf("%v: got %v, %v", c.overrides, got, err)
		}
		smaller, err := j.Smaller()
		if err != nil || smaller.StudentConfig.Size != 28 || smaller.Student.Config().Size != 28 || j.StudentConfig.Size != j.Spec.Student.Size {
			t.Errorf("%v: the smaller job has %+v: %v", c.overrides, smaller.StudentConfig, err)
		}
	}
}
