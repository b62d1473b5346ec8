//go:build journeys

package testcluster_test

import (
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/learn/featurecache"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// unhurried gives a job so much time that every machine makes the same choices, and then keeps it short. Each journey adds its epochs.
const unhurried = " --minutes 600 --set views.stored=true --set views.repeat=2"

// A journey is what a user does in one folder, with the real programs and the default networks.
type journey struct {
	*testing.T
	folder      string
	environment []string
}

func newJourney(t *testing.T) journey {
	t.Parallel()
	download(t, stock.DINOv2, stock.SigLIP, stock.LargeStudent)
	return journey{t, t.TempDir(), append(slices.Clone(withHub), featurecache.FolderVariable+"="+t.TempDir(), "XDG_CONFIG_HOME="+t.TempDir())}
}

func (j journey) path(name string) string { return filepath.Join(j.folder, name) }

// run runs a line that starts with the name of a program, and requires an exit code. It returns the standard output.
func (j journey) run(code int, line string) string {
	j.Helper()
	words, messages := strings.Fields(line), &strings.Builder{}
	cmd := exec.CommandContext(j.Context(), filepath.Join(filepath.Dir(testcluster.Build(j).Pupil()), words[0]), words[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr = j.folder, j.environment, messages
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		j.Fatalf("%s: %v; want exit code %d\n%s%s", line, err, code, messages, out)
	}
	return string(out)
}

// delivery is what a command that trains prints as JSON.
type delivery struct {
	evaluate.Summary
	Init plan.Result
}

func (j journey) train(line string) (d delivery) {
	j.Helper()
	testfile.JSON(j, []byte(j.run(0, line+" --json")), &d)
	j.Logf("%s: weights %.8s", line, d.WeightsSHA256)
	return d
}

// An answer is what predict says of an image.
type answer struct {
	Name    string
	Label   string // that of its folder
	Classes []classGuess
}

func (j journey) predict(model, images string) (all []answer) {
	j.Helper()
	for line := range strings.Lines(j.run(0, "pupil predict --json "+model+" "+images)) {
		var a answer
		testfile.JSON(j, []byte(line), &a)
		all = append(all, a)
	}
	return all
}

// accuracy is the share of the images in a folder for each class that a model gets right.
func (j journey) accuracy(model, images string) float64 {
	j.Helper()
	all := j.predict(model, images)
	right := slices.DeleteFunc(slices.Clone(all), func(a answer) bool { return a.Classes[0].Class != a.Label })
	return float64(len(right)) / float64(len(all))
}

// reaches requires a score, and logs it.
func (j journey) reaches(what string, score, least float64) {
	j.Helper()
	if j.Logf("%s: %.3f", what, score); !(score >= least) {
		j.Errorf("%s is %.3f; want at least %.2f", what, score, least)
	}
}

// An article is one of the example's photographs of clothes.
type article struct {
	class, name string
	data        []byte
}

// articles returns the first images of some classes in a split of the example, which is train or test.
func articles(t *testing.T, split string, each int, classes ...string) (found []article) {
	t.Helper()
	d, err := dataset.Open(t.Context(), testbucket.Folder(t, filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist", split)))
	if err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for i := 0; len(found) < each*len(classes); i++ {
		s, data, err := d.Sample(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		if class := path.Dir(s.Name); slices.Contains(classes, class) && counts[class] < each {
			counts[class]++
			found = append(found, article{class, fmt.Sprint(split, i, path.Ext(s.Name)), data})
		}
	}
	return found
}

// sort writes articles into a folder for each class.
func (j journey) sort(folder string, all []article) {
	for _, a := range all {
		testfile.Write(j, j.path(filepath.Join(folder, a.class, a.name)), a.data)
	}
}

// heap writes articles into one folder, and returns their classes by their names.
func (j journey) heap(folder string, all []article) map[string]string {
	truth := map[string]string{}
	for _, a := range all {
		testfile.Write(j, j.path(filepath.Join(folder, a.name)), a.data)
		truth[a.name] = a.class
	}
	return truth
}
