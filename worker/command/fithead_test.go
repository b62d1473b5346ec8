package command

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/data/assisted"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testscene"
	"pupil/worker/inspection"
)

func upsAndDowns(t *testing.T) string {
	t.Helper()
	return album(t, map[string][]byte{"up/1.png": square(t, 1), "up/2.png": square(t, 2), "down/1.png": square(t, 15), "down/2.png": square(t, 16)})
}

func newUpsAndDowns(t *testing.T) string {
	t.Helper()
	return album(t, map[string][]byte{"up/3.png": square(t, 5), "down/3.png": square(t, 12)})
}

// fitInto fits a head, and returns the digest that it belongs to.
func fitInto(t *testing.T, model, photos, out string, more ...string) string {
	t.Helper()
	stdout, _, err := perform(fitHeadCommand(), nil, append([]string{model, photos, "--json", "--out", out}, more...)...)
	if err != nil {
		t.Fatal(err)
	}
	var summary fitted
	testfile.JSON(t, []byte(stdout), &summary)
	return summary.Student
}

func classifiesAll(t *testing.T, model, photos string) {
	t.Helper()
	out, _, err := perform(classifyCommand(), nil, model, photos, "--top", "1")
	if right := regexp.MustCompile(`up.\d\.png\s+up |down.\d\.png\s+down `); err != nil || len(right.FindAllString(out, -1)) != 4 {
		t.Errorf("classify %s: %q, %v", model, out, err)
	}
}

// scenes writes images of some scenes into the classes even and odd, and adds other files.
func scenes(t *testing.T, first, end, side int, more map[string][]byte) string {
	files := map[string][]byte{}
	for i := first; i < end; i++ {
		files[fmt.Sprintf("%s/%d.png", []string{"even", "odd"}[i%2], i)] = testscene.View{Scene: i, Side: side}.PNG(t)
	}
	maps.Copy(files, more)
	return album(t, files)
}

func TestScoresCountOnlyNewImages(t *testing.T) {
	old, grown, fresh, work := scenes(t, 0, 8, 32, nil), scenes(t, 0, 14, 32, nil), scenes(t, 8, 14, 32, nil), t.TempDir()
	model, table, sorted := filepath.Join(work, "model")+"/", filepath.Join(work, "answers.csv"), filepath.Join(work, "sorted")
	fitInto(t, teacher, old, model)
	for _, c := range []struct {
		command *cobra.Command
		args    []string
		want    string
		scores  bool
	}{
		{predictCommand(), []string{grown}, "of 6 images whose", true},
		{predictCommand(), []string{old}, "no score, because the model has learned 8 images", false},
		{predictCommand(), []string{fresh, "--csv", table, "--sort", sorted}, "sorted", false},
		{predictCommand(), []string{fresh, "--labels", table}, "6 images with predicted labels", false},
		{predictCommand(), []string{fresh, "--labels", table, "--assume", "checked"}, "right: 6 of 6", true},
		{predictCommand(), []string{sorted}, "with predicted labels", false},
		{exportCommand(), []string{"--images", grown, "--out", filepath.Join(work, "model.onnx"), "--json"}, `"measured":6`, false},
		{evalCommand(), []string{"--train", scenes(t, 8, 12, 64, nil), "--test", grown, "--corruptions=false", "--json"}, `"train":4,"test":2,`, false},
	} {
		out, said, err := perform(c.command, nil, append([]string{model}, c.args...)...)
		if scores := strings.Contains(said, "right: "); err != nil || !strings.Contains(out+said, c.want) || scores != c.scores && c.want != "sorted" {
			t.Errorf("%s %v: %v\n%s%s", c.command.Name(), c.args, err, out, said)
		}
	}
}

func TestAcceptedGuessesMeasureNothing(t *testing.T) {
	studio, record := t.TempDir(), assisted.Record{}
	photos := filepath.Join(studio, assisted.Images)
	testfile.Copy(t, photos, scenes(t, 8, 38, 32, nil))
	for i := 8; i < 18; i++ {
		record[dataset.Sum(testscene.View{Scene: i, Side: 32}.PNG(t))] = assisted.Accepted
	}
	succeeds(t, record.Add(studio))
	model := t.TempDir() + "/"
	fitInto(t, teacher, scenes(t, 0, 8, 32, nil), model)
	for _, c := range []struct {
		command *cobra.Command
		args    []string
		want    string
	}{
		{predictCommand(), []string{photos}, "of 20 images whose"},
		{predictCommand(), []string{photos, "--assume", "checked"}, "of 30 images whose"},
		{evalCommand(), []string{"--train", scenes(t, 0, 8, 32, nil), "--test", photos, "--corruptions=false", "--json"}, `"test":20,`},
		{fitHeadCommand(), []string{photos, "--holdout", "0.5", "--json"}, `"held_out":10,"accuracy"`},
	} {
		if out, said, err := perform(c.command, nil, append([]string{model}, c.args...)...); err != nil || !strings.Contains(out+said, c.want) {
			t.Errorf("%s %v: %v\n%s%s", c.command.Name(), c.args, err, out, said)
		}
	}
}

// scoreReader takes a command's output and its score, as Python does.
type scoreReader struct {
	bytes.Buffer
	score task.Score
}

func (r *scoreReader) Report(_ string, value any) {
	if score, ok := value.(task.Score); ok {
		r.score = score
	}
}

func TestMarginsCountGroups(t *testing.T) {
	table := "file,patient\n"
	for i := 8; i < 48; i++ {
		table += fmt.Sprintf("%d.png,P%d\n", i, i%8)
	}
	model := t.TempDir() + "/"
	fitInto(t, teacher, scenes(t, 0, 8, 32, nil), model)
	margin := func(more map[string][]byte) float64 {
		cmd, parent := predictCommand(), &scoreReader{}
		cmd.SetArgs([]string{model, scenes(t, 8, 48, 32, more)})
		cmd.SetOut(parent)
		cmd.SetErr(parent)
		succeeds(t, cmd.ExecuteContext(t.Context()))
		return parent.score.Margin
	}
	if single, grouped := margin(nil), margin(map[string][]byte{"patients.csv": []byte(table)}); grouped <= 1.1*single {
		t.Errorf("the margin is %v for eight patients, and %v for single images", grouped, single)
	}
}

// figure returns the number that a pattern captures.
func figure(t *testing.T, text, pattern string) float64 {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("no %s in:\n%s", pattern, text)
	}
	value, err := strconv.ParseFloat(found[1], 64)
	succeeds(t, err)
	return value
}

// The head is measured before it learns the held-out images too. What was measured must hold for the saved one.
func TestFiguresHoldForTheSavedHead(t *testing.T) {
	classes := []string{"Coat", "Pullover", "Shirt", "Dress", "Sandal", "Sneaker"}
	fresh, model, sorted := clothes(t, 50, 50, classes...), t.TempDir()+"/", t.TempDir()
	out, _, err := perform(fitHeadCommand(), nil, teacher, clothes(t, 0, 50, classes...), "--out", model, "--holdout", "0.3")
	succeeds(t, err)
	_, said, err := perform(predictCommand(), nil, model, fresh, "--min-precision", "0.9", "--sort", sorted)
	succeeds(t, err)
	if gap := figure(t, out, `accuracy ([\d.]+)%`) - figure(t, said, `class is known, ([\d.]+)%`); math.Abs(gap) > figure(t, out, `± (\d+)`) {
		t.Errorf("the accuracy is outside its margin:\n%s%s", out, said)
	}
	var right, sure float64
	for _, class := range classes {
		files, _ := filepath.Glob(filepath.Join(sorted, class, "*.png"))
		own, _ := filepath.Glob(filepath.Join(fresh, class, "*.png"))
		truly := map[string]bool{}
		for _, file := range own {
			truly[string(testfile.Read(t, file))] = true
		}
		for _, file := range files {
			if sure++; truly[string(testfile.Read(t, file))] {
				right++
			}
		}
	}
	if sure < 100 || 100*right/sure < figure(t, said, `expect a precision of ([\d.]+)`) {
		t.Errorf("%v of %v sure answers are right:\n%s", right, sure, said)
	}
}

func TestFitHeadHoldsOutWholeGroups(t *testing.T) {
	table := "file,patient\n"
	for i := range 40 {
		table += fmt.Sprintf("%d.png,P%d\n", i, i%8)
	}
	photos := scenes(t, 0, 40, 32, map[string][]byte{"patients.csv": []byte(table)})
	for groups, want := range map[string]string{"": `"held_out":10,`, "none": `"held_out":4,`} {
		out, said, err := perform(fitHeadCommand(), nil, teacher, photos, "--json", "--groups", groups, "--out", filepath.Join(t.TempDir(), "head"))
		if err != nil || !strings.Contains(out, want+`"accuracy"`) {
			t.Errorf("--groups %q: %v\n%s%s", groups, err, out, said)
		}
	}
}

func copyOfTeacher(t *testing.T) string {
	t.Helper()
	return testfile.Copy(t, filepath.Join(t.TempDir(), "source"), teacher)
}

func TestFitHeadLeavesAModel(t *testing.T) {
	source, photos, work := copyOfTeacher(t), upsAndDowns(t), t.TempDir()
	testfile.Write(t, filepath.Join(source, "spiece.model"), []byte("pieces"))
	testfile.Write(t, filepath.Join(source, "notes.txt"), nil)
	want := fitInto(t, source, photos, filepath.Join(work, "head"))
	if inference.IsFolder(filepath.Join(work, "head")) {
		t.Error("a plain name has become a folder")
	}
	out, moved := filepath.Join(work, "new", "model"), filepath.Join(work, "moved")
	if got := fitInto(t, source, photos, out+"/"); got != want {
		t.Errorf("the copy has the digest %s, the source %s", got, want)
	}
	testfile.Write(t, filepath.Join(out, "people.gallery"), nil)
	fitInto(t, source, photos, out)
	fitInto(t, out, photos, out)
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(out, moved); err != nil {
		t.Fatal(err)
	}
	classifiesAll(t, moved, photos)
	for name, want := range map[string]bool{"spiece.model": true, "people.gallery": true, "notes.txt": false} {
		if _, err := os.Stat(filepath.Join(moved, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFitHeadLeavesAModelOfAFile(t *testing.T) {
	photos, work := upsAndDowns(t), t.TempDir()
	exported := filepath.Join(work, "mine.safetensors")
	if _, _, err := perform(exportCommand(), nil, teacher, "--out", exported); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{exported, filepath.Join(teacher, "model.safetensors")} {
		out := t.TempDir()
		fitInto(t, file, photos, out)
		classifiesAll(t, out, photos)
	}
}

func TestFitHeadClobbersNothing(t *testing.T) {
	broken := album(t, map[string][]byte{"up/1.png": []byte("no"), "down/1.png": []byte("no")}) // the folder is refused before they are read
	for _, name := range []string{"letter.txt", "config.json", "model.safetensors", model.HeadFile} {
		out := album(t, map[string][]byte{name: []byte("mine")})
		_, _, err := perform(fitHeadCommand(), nil, teacher, broken, "--out", out)
		if err == nil || !strings.Contains(err.Error(), name+"; choose a new or empty folder") {
			t.Errorf("with %s: %v", name, err)
		}
		if left, _ := os.ReadDir(out); len(left) != 1 || string(testfile.Read(t, filepath.Join(out, name))) != "mine" {
			t.Errorf("with %s the folder has changed: %v", name, left)
		}
	}
}

// TestTeacherOfTheHubByItself uses a transformer with all commands, from the folder that fit-head leaves: without the hub, and without its cache.
func TestTeacherOfTheHubByItself(t *testing.T) {
	const name = "hf://someone/teacher"
	source, files := testmodel.Folder(t, "dinov2"), map[string][]byte{"tokenizer_config.json": []byte("{}")}
	for _, file := range []string{"config.json", "preprocessor_config.json", "model.safetensors"} {
		files[file] = testfile.Read(t, filepath.Join(source, file))
	}
	hub, photos, work := testhub.Use(t), upsAndDowns(t), t.TempDir()
	hub.Publish("someone/teacher", testhub.Model{Files: files})
	if _, _, err := perform(fitHeadCommand(), nil, name, "no such images"); err == nil || !strings.Contains(err.Error(), "use --out FOLDER") {
		t.Errorf("without --out: %v", err)
	}
	head, modelFolder, gallery := filepath.Join(work, "head.safetensors"), filepath.Join(work, "model"), filepath.Join(work, "gallery")
	if alone, copied := fitInto(t, name, photos, head), fitInto(t, name, photos, modelFolder); alone != copied || inference.IsFolder(head) {
		t.Errorf("digests %s and %s; %s is a folder: %v", alone, copied, head, inference.IsFolder(head))
	}
	if _, _, err := perform(enrollCommand(), nil, name, photos, "--gallery", gallery); err != nil {
		t.Fatal(err)
	}
	if hub = testhub.Use(t); string(testfile.Read(t, filepath.Join(modelFolder, "tokenizer_config.json"))) != "{}" {
		t.Error("the tokenizer was not copied")
	}
	classifiesAll(t, modelFolder, photos)
	for _, c := range []struct {
		command *cobra.Command
		args    []string
		want    string
	}{
		{identifyCommand(), []string{photos, "--gallery", gallery}, "right: 4 of 4"},
		{evalCommand(), []string{"--train", photos, "--test", newUpsAndDowns(t), "--full"}, "the model was not evaluated under corruptions"},
		{inspectCommand(), nil, "dinov2"},
		{exportCommand(), []string{"--out", filepath.Join(work, "model.onnx")}, "head of down, up"},
		{verifyCommand(), nil, "as said by " + model.HeadFile},
	} {
		if out, said, err := perform(c.command, nil, append([]string{modelFolder}, c.args...)...); err != nil || !strings.Contains(out+said, c.want) {
			t.Errorf("%s: %v\n%s%s", c.command.Name(), err, out, said)
		}
	}
	if requests := hub.Requests(); len(requests) > 0 {
		t.Errorf("the hub was asked: %v", requests)
	}
	testfile.Write(t, filepath.Join(modelFolder, "config.json"), append(files["config.json"], ' '))
	if _, _, err := perform(verifyCommand(), nil, modelFolder); !errors.Is(err, inspection.ErrAltered) {
		t.Errorf("verify of a changed model: %v", err)
	}
}

func TestCommandsTakeTheSizeOfTheHead(t *testing.T) {
	photos, work := upsAndDowns(t), t.TempDir()
	model, gallery := filepath.Join(work, "model"), filepath.Join(work, "gallery")
	digest := fitInto(t, testmodel.Folder(t, "dinov2"), photos, model, "--size", "48")
	for _, c := range []struct {
		command *cobra.Command
		args    []string
		want    string
	}{
		{extractCommand(), []string{photos, "--json", "--out", filepath.Join(work, "features.npy")}, digest},
		{fitHeadCommand(), []string{photos, "--json"}, digest},
		{enrollCommand(), []string{photos, "--gallery", gallery}, "4 images added"},
		{identifyCommand(), []string{photos, "--gallery", gallery, "--size", "48"}, "up"},
		{evalCommand(), []string{"--train", photos, "--test", newUpsAndDowns(t)}, "48 x 48"},
		{evalCommand(), []string{"--train", photos, "--test", newUpsAndDowns(t), "--size", "32"}, "32 x 32"},
		{inspectCommand(), nil, "48 x 48"},
	} {
		if out, _, err := perform(c.command, nil, append([]string{model}, c.args...)...); err != nil || !strings.Contains(out, c.want) {
			t.Errorf("%s %v: %v\n%s", c.command.Name(), c.args, err, out)
		}
	}
}

func TestFitHeadNamesLostClasses(t *testing.T) {
	modelFolder, photos := copyOfTeacher(t), upsAndDowns(t)
	testfile.Write(t, filepath.Join(photos, "middle", "1.png"), square(t, 8))
	if _, said, err := perform(fitHeadCommand(), nil, modelFolder, photos); err != nil || strings.Contains(said, "cannot predict") {
		t.Errorf("a head for other classes: %q, %v", said, err)
	}
	head := read(t, filepath.Join(modelFolder, model.HeadFile))
	if err := fails(fitHeadCommand(), modelFolder, upsAndDowns(t), "--out", filepath.Join(modelFolder, model.HeadFile)); !strings.Contains(fmt.Sprint(err), "cannot predict middle,") ||
		!bytes.Equal(read(t, filepath.Join(modelFolder, model.HeadFile)), head) {
		t.Errorf("a head for fewer classes has replaced it: %v", err)
	}
	if _, said, err := perform(fitHeadCommand(), nil, modelFolder, upsAndDowns(t), "--replace"); err != nil || !strings.Contains(said, "cannot predict middle,") {
		t.Errorf("a head for fewer classes: %q, %v", said, err)
	}
}
