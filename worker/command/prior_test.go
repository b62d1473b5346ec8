package command

import (
	"math"
	"path/filepath"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testfile"
)

// TestPrior: a stored bias always counts, --prior multiplies the odds by its own, and an exported file answers in the same way.
func TestPrior(t *testing.T) {
	t.Parallel()
	photos, folder := clothes(t, 0, 2, "Coat", "Shirt"), t.TempDir()
	copyTeacher(t, folder, "", "")
	m, err := inference.Open(t.Context(), folder)
	succeeds(t, err)
	store := func(bias string) {
		testfile.Write(t, filepath.Join(folder, model.ConfidenceFile), []byte(`{"version": 1, "student": "`+m.Digest+`", "temperature": 2, "evidence": true,
			"bias": `+bias+`, "priors": [{"name": "labels", "offsets": [3, 0, 0, 0, 0, 0, 0, 0, 0, 0]}, {"name": "attic"}]}`))
	}
	odds := func(model string, flags ...string) (log float64) { // of the first class against the second
		all, _ := predictionsOf(t, append(flags, model, photos, "--top=10")...)
		for _, guess := range all[0].Classes {
			log += map[string]float64{m.Config.Classes[0]: 1, m.Config.Classes[1]: -1}[guess.Class] * math.Log(guess.Probability)
		}
		return log
	}
	raw := odds(folder)
	failsWith(t, fails(classifyCommand(), folder, photos, "--prior=labels"), "has no priors")
	store("[0, 1, 0, 0, 0, 0, 0, 0, 0, 0]")
	plain, folded := filepath.Join(t.TempDir(), "plain.safetensors"), filepath.Join(t.TempDir(), "folded.safetensors")
	exportOf(t, folder, "--out", plain)
	exportOf(t, folder, "--out", folded, "--prior=labels")
	for name, c := range map[string][2]float64{
		"by default":                 {odds(folder), 0},
		"with the labels' prior":     {odds(folder, "--prior=labels"), 3},
		"with the prior that it has": {odds(folder, "--prior=attic"), 0},
		"exported":                   {odds(plain), 0},
		"exported, then a prior":     {odds(plain, "--prior=labels"), 3},
		"exported with a prior":      {odds(folded), 3},
	} {
		if want := (raw-1)/2 + c[1]; math.Abs(c[0]-want) > 1e-4 {
			t.Errorf("%s: the log odds are %.4f, want %.4f", name, c[0], want)
		}
	}
	failsWith(t, fails(classifyCommand(), folder, photos, "--prior=cellar"), `no prior "cellar"; it has labels, attic`)
	failsWith(t, fails(classifyCommand(), folded, photos, "--prior=labels"), "has no priors")
	failsWith(t, fails(exportCommand(), folder, "--out", plain, "--head=none", "--prior=labels"), "needs a classifier")
	store("[1, 2]")
	failsWith(t, fails(classifyCommand(), folder, photos), "has 2 values, for 10 classes")
}
