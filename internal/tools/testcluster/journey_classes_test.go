//go:build journeys

package testcluster_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/comparison"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// wardrobe has classes that a working recipe tells apart, though some are alike. Guessing gets a fifth of them right.
var wardrobe = []string{"Bag", "Dress", "Sandal", "Sneaker", "Trouser"}

// TestJourneyOfAClassifier follows the README with all labels, and takes its student on to ONNX Runtime and through an update.
func TestJourneyOfAClassifier(t *testing.T) {
	j := newJourney(t)
	j.sort("photos", articles(t, "train", 30, wardrobe...))
	j.sort("new", articles(t, "test", 80, wardrobe...))
	first := j.train("pupil train photos breeds" + unhurried + " --set epochs=8")
	if job := string(testfile.Read(t, j.path("breeds/job/job.yaml"))); first.Init.Fallback != "" || !strings.Contains(job, stock.LargeStudent.Name) {
		t.Errorf("the job lacks the default networks: %s\n%s", first.Init.Fallback, job)
	}
	accuracy := j.accuracy("breeds", "new")
	j.reaches("the accuracy", accuracy, 0.8)
	if promised := first.Classifier.Range; accuracy < promised.Low-0.05 {
		t.Errorf("the run has promised %+v", promised)
	}
	expect(t, j.run(0, "pupil predict breeds new/Trouser --top 3"), `\.png\tTrouser [\d.]+%\t\w+ [\d.]+%\t\w+ [\d.]+%\n`)
	j.agreesInONNXRuntime("breeds", "new")

	j.sort("more", articles(t, "train", 30, "Coat"))
	j.sort("coats", articles(t, "test", 80, "Coat"))
	j.train("pupil update breeds more")
	j.reaches("the accuracy on the old classes", j.accuracy("breeds-2", "new"), 0.8)
	j.reaches("the recall of the new class", j.accuracy("breeds-2", "coats"), 0.7)

	j.sort("new", articles(t, "test", 80, "Coat"))
	var compared comparison.Table // A new class may cost its neighbours some points.
	testfile.JSON(t, []byte(j.run(0, "pupil eval breeds-2 --against breeds --test new --max-loss 15 --json")), &compared)
	if now := j.accuracy("breeds-2", "new"); math.Abs(compared.Known.Old-accuracy) > 0.01 || math.Abs(compared.All.New-now) > 0.01 {
		t.Errorf("predict finds %.3f for the old model and %.3f for the new one, but eval says:\n%s", accuracy, now, compared.Text())
	}
	expect(t, j.run(0, "pupil eval breeds-2 --against breeds --test new --max-loss 15"), "Ship breeds-2")
	expect(t, j.run(6, "pupil eval breeds --against breeds-2 --test new"), "cannot judge breeds: it lacks Coat")
	expect(t, j.run(4, "pupil eval breeds --against breeds-2 --test new --assume intended"), "Keep breeds-2")
}

// agreesInONNXRuntime exports a model, and runs the code that export prints on some of a folder's images.
func (j journey) agreesInONNXRuntime(model, images string) {
	var exported struct{ Usage string }
	testfile.JSON(j, []byte(j.run(0, "pupil export "+model+" --for onnxruntime --out student.onnx --json")), &exported)
	var trials []trial
	for some := range slices.Chunk(j.predict(model, images), 20) {
		trials = append(trials, trial{Folder: j.folder, Image: some[0].Name, Code: exported.Usage, want: prediction{Classes: some[0].Classes}})
	}
	var printed []string
	inSamples(j.T, runSamples, trials, &printed)
	for i, c := range trials {
		if got := printedBy(j.T, target.Classes, printed[i]); c.want.distance(got) > 0.02 {
			j.Errorf("%s: ONNX Runtime says %+v, and predict %+v", c.Image, got.Classes, c.want.Classes)
		}
	}
}

// TestJourneyOfFewLabels has three labels of each class, and a default teacher that labels the other images.
func TestJourneyOfFewLabels(t *testing.T) {
	j := newJourney(t)
	few := articles(t, "train", 3, wardrobe...)
	j.sort("few", few)
	j.heap("many", slices.DeleteFunc(articles(t, "train", 40, wardrobe...), func(a article) bool {
		return slices.ContainsFunc(few, func(b article) bool { return a.name == b.name })
	}))
	j.sort("new", articles(t, "test", 80, wardrobe...))
	d := j.train("pupil train few out --unlabelled many" + unhurried + " --set epochs=8")
	if d.Init.Fallback != "" || d.Init.Unlabelled < 150 {
		t.Errorf("a default teacher should label the images: %+v", d.Init)
	}
	j.reaches("the accuracy", j.accuracy("out", "new"), 0.8)
}
