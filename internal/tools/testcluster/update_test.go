//go:build training

package testcluster_test

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/task/comparison"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

const tinyStudent = " --minutes 0.1 --start-from none --set steps=80 --set student.width=0.25"

// TestUpdate follows a student through new classes, a repeated command, a moved folder and the loss of its images.
func TestUpdate(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 40)}
	u.move("few/train/1", "trousers/1")
	u.move("few/train/8", "bags/8")
	first := u.do("train few/train old --teacher none" + tinyStudent)
	u.move("old", "shop")
	u.refuse("update shop trousers shop", "never replaces")
	u.refuse("update trousers shop", "give the folder of a job or a run first")

	second := u.do("update shop trousers")
	c := second.Comparison
	if want := append(first.Init.Classes, "1"); !slices.Equal(second.Init.Classes, want) || second.Folder != u.path("shop-2") {
		t.Errorf("%s has the classes %v, want %v", second.Folder, second.Init.Classes, want)
	}
	if c.Known.Count != first.Init.HeldOut || c.Known.Old != *first.Classifier.Accuracy || c.Known.New < c.Known.Old-0.15 || c.Classes[8].New < 0.5 {
		t.Errorf("the old student had %v on %d images:%s", *first.Classifier.Accuracy, first.Init.HeldOut, c.Text())
	}
	for _, shard := range []string{"job/train/shard-00000.tar", "job/test/shard-00000.tar"} {
		a, _ := os.Stat(u.path("shop/" + shard))
		if b, err := os.Stat(u.path("shop-2/" + shard)); err != nil || !os.SameFile(a, b) {
			t.Errorf("%s was packed again (%v)", shard, err)
		}
	}
	if again := u.do("update shop trousers"); !again.Ended.Equal(second.Ended) {
		t.Errorf("the same command has trained again, in %s", again.Folder)
	}
	if two := u.do("run shop-2/job/job.yaml --storage two --workers 2"); two.WeightsSHA256 != second.WeightsSHA256 || !reflect.DeepEqual(two.Comparison, c) {
		t.Errorf("two workers give %s, not %s:%s", two.WeightsSHA256, second.WeightsSHA256, two.Comparison.Text())
	}

	cluster := testcluster.StartCluster(t, 1)
	cluster.StartWorker("w")
	var remote updated
	cluster.JSON(&remote, "update", u.path("shop"), u.path("trousers"), u.path("remote"), "--for-cluster", "--minutes", "0.1", "--set", "steps=10")
	if testfile.Read(t, u.path("remote/exemplars/train/manifest.json")); remote.Comparison == nil || remote.Comparison.All.Old != c.All.Old {
		t.Errorf("on a cluster:%s", remote.Comparison.Text())
	}

	u.move("shop-2/job", "gone")
	third := u.do("update shop bags")
	if c := third.Comparison; third.Folder != u.path("shop-3") || len(c.Classes) != 10 || c.Known.New < c.Known.Old-0.15 || third.Init.Update.Views != second.Init.Update.Views {
		t.Errorf("from exemplars, into %s: %+v%s", third.Folder, third.Init.Update, c.Text())
	}
	u.move("shop-2/student", "alone")
	u.refuse("update alone bags", "would forget 0, 2, ")
	if fewer := u.do("update alone few/train --replace --set steps=2"); !slices.Equal(fewer.Init.Classes, first.Init.Classes) {
		t.Errorf("--replace leaves the classes %v", fewer.Init.Classes)
	}
}

// TestUpdateKeepsEachOldClass adds shirts, which resemble four of the old classes, and compares the update with the old student and with a fresh one.
// The update follows one that has renamed a class, so it needs the weights that the first run started from to be handed on.
func TestUpdateKeepsEachOldClass(t *testing.T) {
	t.Parallel()
	const flags = " --teacher none --hold-out 0 --minutes 0.1 --start-from none --set steps=200 --set student.width=0.25"
	u := updater{t, clothes(t, 40)}
	u.move("few/train/6", "few/train/shirt")
	u.move("few/train/9", "few/train/boot")
	u.do("train few/train fresh" + flags)
	u.move("few/train/shirt", "more/shirt")
	u.move("few/train/boot", "few/train/9")
	u.do("train few/train old" + flags)

	u.move("few/train/9", "renamed/boot")
	renamed := u.do("update old renamed --set steps=2 --set optimizer.learning_rate=1e-9 --set student.freeze_norms=true")
	c, boots := renamed.Init.Update, renamed.Comparison.Classes[8]
	if c.Renamed["9"] != "boot" || c.New+c.Relabelled+len(c.Added) > 0 || c.Afresh || boots.Class != "boot" || boots.Added || renamed.Comparison.Changed > 0 {
		t.Errorf("after a renaming: %+v%s", c, renamed.Comparison.Text())
	}
	const own = " --set optimizer.learning_rate=0.04 --set student.freeze_norms=false" // in place of those that it would inherit
	second := u.do("update old more" + own)
	if !second.Init.Update.Afresh {
		t.Errorf("the update has continued: %+v", second.Init.Update)
	}
	cluster := testcluster.StartCluster(t, 1)
	cluster.StartWorker("w")
	var remote updated
	cluster.JSON(&remote, append([]string{"update", u.path("old-2"), u.path("more"), u.path("remote"), "--for-cluster"}, strings.Fields(own)...)...)
	if !remote.Init.Update.Afresh || remote.Comparison == nil {
		t.Errorf("on a cluster: %+v", remote.Init.Update)
	}

	old, fresh, now := u.recalls("old"), u.recalls("fresh"), u.recalls("old-3")
	regret := 0.0
	for class, recall := range now {
		if regret += (fresh[class] - recall) / float64(len(now)); recall < min(old[class], fresh[class])-0.05 {
			t.Errorf("class %s has %.2f, where the old student has %.2f and a fresh one %.2f", class, recall, old[class], fresh[class])
		}
	}
	if len(now) != 10 || regret > 0.01 {
		t.Errorf("the update has the recalls %v, and a fresh run %v", now, fresh)
	}
}

// recalls returns the share of each class that a run's student finds among other example images than those of clothes. Classes 6 and 9 may be
// called shirt and boot.
func (u updater) recalls(run string) map[string]float64 {
	u.Helper()
	all, right := map[string]float64{}, map[string]float64{}
	for line := range strings.Lines(worker(u.T, "classify", u.path(run+"/student"), filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist/train"), "--json")) {
		var answer struct {
			Label   string
			Classes []struct{ Class string }
		}
		testfile.JSON(u, []byte(line), &answer)
		class := cmp.Or(map[string]string{"6": "shirt", "9": "boot"}[answer.Label], answer.Label)
		if given := answer.Classes[0].Class; given == class || given == answer.Label {
			right[class]++
		}
		all[class]++
	}
	for class, n := range all {
		right[class] /= n
	}
	return right
}

// TestUpdateOfFewLabels: images that get their label later are not added twice.
func TestUpdateOfFewLabels(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 3)}
	u.do("init few/train job --unlabelled few/test --minutes 0.1 --start-from none --teacher " + filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher"))
	u.refuse("update job few/test", "no finished run")
	u.do("run job/job.yaml --set steps=20 --set student.width=0.25")
	u.move("few/test/3", "labelled/3")
	s := u.do("update job labelled")
	if c := s.Init.Update; c.New != 0 || c.Relabelled != 10 || s.Init.Train != 130 || s.Init.Unlabelled != 90 || s.Comparison.Measure != "share" || s.Classifier.Range != nil {
		t.Errorf("%+v, %+v%s", c, s.Init, s.Comparison.Text())
	}
	if s = u.do("update job few/test/4 --unlabelled many --set steps=2"); s.Init.Update.New != 870 || s.Init.Update.Known != 10 {
		t.Errorf("more unlabelled images: %+v", s.Init.Update)
	}
}

// TestUpdateAtARecall: false alarms lead the comparison of an update, and eval --against takes the runs' groups and recall by itself.
func TestUpdateAtARecall(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 40)}
	u.move("few/train/1", "trousers/1")
	u.do(`train few/train shop --teacher none --min-recall 6=0.5 --groups (\d\d)\.png` + tinyStudent)
	c := u.do("update shop trousers").Comparison
	if len(c.Recalls) != 1 || c.Lead.Measure != comparison.FalseAlarms || min(c.Recalls[0].Recall.Old, c.Recalls[0].Recall.New) < 0.5 {
		t.Error(c.Text())
	}
	worker := testcluster.Build(t).Worker
	expect(t, string(runIn(t, u.folder, worker, "eval shop-2 --against shop-2 --test few/test --assume intended")),
		`in \d+ groups that neither has learned`, `of groups that a model has learned`, `Neither is better on these images: false alarms`)
	if text := string(runIn(t, u.folder, worker, "eval shop-2")); !strings.Contains(text, "Held-out recall of 6: ") || strings.Contains(text, "k-NN") {
		t.Error(text)
	}
}

// TestUpdateKeepsTheSeries: held-out images whose series the first run has learned stay out of the comparison, though the update sees no such series.
func TestUpdateKeepsTheSeries(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 40)}
	u.move("few/train/1", "trousers/1")
	u.do("train few/train shop --teacher none" + tinyStudent)
	var review dataset.Review
	file := u.path("shop/job/train/review.json")
	testfile.JSON(t, testfile.Read(t, file), &review)
	review.Familiar = sumsOf(t, u.path("shop/job/test"))[:25]
	testfile.Write(t, file, testfile.Marshal(t, review))
	if s := u.do("update shop trousers --set steps=2"); s.Init.Leaked < 25 || s.Comparison.Images > s.Init.HeldOut-25 {
		t.Errorf("%d of %d held-out images are of learned series:%s", s.Init.Leaked, s.Init.HeldOut, s.Comparison.Text())
	}
}

// TestUpdateOfOtherTasks: each starts where the old student ended, though its outputs change.
func TestUpdateOfOtherTasks(t *testing.T) {
	t.Parallel()
	const idle = " --hold-out 0 --set steps=2 --set optimizer.learning_rate=1e-9 --set student.freeze_norms=true"
	check := func(first, second updated) {
		t.Helper()
		c := second.Comparison
		if len(second.Init.Classes) <= len(first.Init.Classes) || c.Images != first.Score.Images ||
			math.Abs(c.All.Old-first.Score.Value) > 1e-6 || math.Abs(c.All.New-c.All.Old) > c.Margin+0.05 {
			t.Errorf("%v, from %s%s", second.Init.Classes, first.Score.Text, c.Text())
		}
	}
	u := updater{t, clothes(t, 20)}
	u.move("few/train/1", "more/images/1")
	u.move("few/train/3", "more/images/3")
	labelClothes(t, u.path("few/train"))
	labelClothes(t, u.path("more/images"))
	for _, folder := range []string{"few/train/", "more/images/"} { // A subfolder of like images would pass for a series, which no score counts.
		for _, file := range filesIn(t, u.path(folder)) {
			u.move(folder+file, folder+filepath.Base(file))
		}
	}
	for task, table := range map[string]string{"tags": "tags.csv", "number": "height.csv"} {
		first := u.do("train few/train " + task + " --teacher none --task " + task + " --labels few/" + table + tinyStudent)
		check(first, u.do("update "+task+" more/images --labels more/"+table+idle))
	}
	for _, task := range []string{"masks", "boxes"} {
		u := updater{t, t.TempDir()}
		writeShapes(t, u.folder, task, 16, 0)
		first := u.do("train few shapes --teacher none --hold-out 0.25 --set batch=8 --set lanes=2 --set student.size=64 --set student.resize=64" + tinyStudent)
		writeShapes(t, u.folder, task, 20, 4)
		names := u.path("few/classes.txt")
		testfile.Write(t, names, append(testfile.Read(t, names), "ring\n"...))
		second := u.do("update shapes few" + idle)
		if check(first, second); second.Init.Update.New != 4 || second.Init.Update.Relabelled != 0 {
			t.Errorf("%s: %+v", task, second.Init.Update)
		}
		if third := u.do("update shapes many --teacher none" + idle); third.Init.Unlabelled != 4 {
			t.Errorf("%s: %d unlabelled images", task, third.Init.Unlabelled)
		}
		if task == "masks" {
			continue
		}
		writeShapes(t, u.path("later"), task, 22, 0) // two had no label, so the old classes stay unknown in them
		testfile.Write(t, u.path("later/few/classes.txt"), []byte("dot\nblock\n"))
		fourth := u.do("update shapes later/few --teacher none" + idle)
		if job := testfile.Read(t, u.path("shapes-4/job/job.yaml")); fourth.Init.Update.Relabelled != 22 || !strings.Contains(string(job), "partial: true") {
			t.Errorf("%s: %+v\n%s", task, fourth.Init.Update, job)
		}
	}
}
