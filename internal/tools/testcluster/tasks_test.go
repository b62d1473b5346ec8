//go:build integration

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"math"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/evaluate"
	"pupil/internal/task"
	"pupil/internal/task/scene"
	"pupil/internal/task/tasks"
	"pupil/internal/task/tasktest"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// buildWithPosition builds the programs as if tasktest.Position were listed in package tasks, and changes nothing else.
func buildWithPosition(t *testing.T) testcluster.Binaries {
	folder, replaced := t.TempDir(), map[string]string{}
	testfile.Write(t, filepath.Join(folder, "position.go"), []byte(`package main
import ("pupil/internal/task/tasks"; "pupil/internal/task/tasktest")
func init() { tasks.All = append(tasks.All, tasktest.Position{}) }`))
	for _, program := range []string{"coordinator", "worker"} {
		replaced[filepath.Join(testcluster.Root(), program, "position.go")] = filepath.Join(folder, "position.go")
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replaced})
	testfile.Write(t, filepath.Join(folder, "overlay.json"), overlay)
	testcluster.Build(t) // which compiles all but the mains
	cmd := exec.CommandContext(t.Context(), "go", "build", "-overlay", filepath.Join(folder, "overlay.json"), "-o", folder, "-ldflags", "-s -w", "./coordinator", "./worker")
	cmd.Dir = testcluster.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return testcluster.Binaries{Coordinator: filepath.Join(folder, "coordinator"), Worker: filepath.Join(folder, "worker")}
}

// writeSpots draws a bright square on the left or the right of some noise, labels the images for a task, and returns the name of one.
func writeSpots(t *testing.T, folder, name string) (example string) {
	const count, side, spot = 200, 32, 10
	table := []byte("file,label\n")
	for i := range count {
		r, frame := random.New(random.PurposeTest, uint64(i)), image.Rect(0, 0, side, side)
		photo, mask := image.NewGray(frame), image.NewGray(frame)
		half, x, y := []string{"left", "right"}[i%2], i%2*side/2+r.IntN(side/2-spot), r.IntN(side-spot)
		for k := range photo.Pix {
			photo.Pix[k] = uint8(r.IntN(120))
		}
		for k := range spot * spot {
			photo.Set(x+k%spot, y+k/spot, color.White)
			mask.Set(x+k%spot, y+k/spot, color.Gray{1})
		}
		across, down, file := float64(x+spot/2)/side, float64(y+spot/2)/side, fmt.Sprint(i, ".png")
		switch example = filepath.Join("images", file); name {
		case "classes":
			example = filepath.Join([]string{"dull", "bright"}[r.IntN(2)], file) // by chance, so that there are mistakes to show
		case "tags":
			table = fmt.Appendf(table, "%s,%s;%s\n", file, half, []string{"high", "low"}[2*(y+spot/2)/side])
		case "number":
			table = fmt.Appendf(table, "%s,%g\n", file, across)
		case "masks":
			testfile.Write(t, filepath.Join(folder, "masks", file), testfile.PNG(t, mask))
			testfile.Write(t, filepath.Join(folder, "classes.txt"), []byte("background\nspot\n"))
		case "boxes":
			testfile.Write(t, filepath.Join(folder, "labels", fmt.Sprint(i, ".txt")), fmt.Appendf(nil, "0 %g %g %g %[3]g\n", across, down, float64(spot)/side))
			testfile.Write(t, filepath.Join(folder, "classes.txt"), []byte("spot\n"))
		case "position":
			example = fmt.Sprintf("%d_%g.png", i, across)
		default:
			t.Fatalf("say here how images are labelled for the task %s", name)
		}
		testfile.Write(t, filepath.Join(folder, example), testfile.PNG(t, photo))
	}
	if strings.Count(string(table), "\n") > 1 {
		testfile.Write(t, filepath.Join(folder, "labels.csv"), table)
	}
	return filepath.Join(folder, example)
}

// TestEveryTask takes each task through the commands, and one more that only has its own package and its place in the list.
func TestEveryTask(t *testing.T) {
	t.Parallel()
	programs := buildWithPosition(t)
	for _, each := range append(slices.Clip(tasks.All), tasktest.Position{}) {
		t.Run(each.Name(), func(t *testing.T) {
			t.Parallel()
			_, pooled := each.(task.Pooled)
			if _, scenes := each.(scene.Task); scenes != each.Traits().Dense || pooled == scenes {
				t.Errorf("it is pooled: %v, learns from scenes: %v, and says that it is dense: %v", pooled, scenes, each.Traits().Dense)
			}
			conforms(t, programs, each)
		})
	}
}

func conforms(t *testing.T, programs testcluster.Binaries, each task.Task) {
	folder := t.TempDir()
	example := writeSpots(t, filepath.Join(folder, "photos"), each.Name())
	worker := func(args string) []byte { return runIn(t, folder, programs.Worker, args) }

	teacher := "none"
	_, added := each.(tasktest.Position)
	if added { // the listed tasks meet teachers in their own tests
		teacher = filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	}
	train := "train photos run --minutes 0.1 --teacher " + teacher + " --start-from none --task " + each.Name() +
		" --set steps=12 --set batch=8 --set student.width=0.25 --set checkpoint.every=4 --set checkpoint.keep_best=1 --set cooldown.patience=1 --set cooldown.every=4"
	var trained evaluate.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, train+" --json"), &trained)
	if trained.Task != tasks.Stored(each) || trained.WeightsSHA256 == "" {
		t.Fatalf("%+v", trained)
	}
	if added { // the same command prints the result again
		expect(t, string(runIn(t, folder, programs.Coordinator, train)), `Use it:\n  worker predict \S+student IMAGES\n\nstudent  mean error: 0\.\d+ .* new images`)
	}
	testfile.Read(t, filepath.Join(trained.Folder, "mistakes.png"))

	worker("eval " + trained.Folder + " --corruptions=false --html report.html")
	expect(t, string(testfile.Read(t, filepath.Join(folder, "report.html"))), `<img [^>]*src="data:image/`)

	predict := func(model string) (answer map[string]any) {
		testfile.JSON(t, worker("predict --json "+model+" "+example), &answer)
		delete(answer, "name")
		delete(answer, "label")
		delete(answer, "novelty") // which only some exports have
		return answer
	}
	want := predict(trained.Student)
	if len(want) == 0 {
		t.Fatal("the prediction is empty")
	}

	for _, flags := range []string{"--out model.onnx", "--for tflite --precision float16 --out model.tflite", "--out model.safetensors"} {
		var file struct {
			Measured int
			Usage    string
		}
		if testfile.JSON(t, worker("export --json "+trained.Student+" "+flags), &file); file.Measured == 0 || file.Usage == "" {
			t.Errorf("%s: %+v", flags, file)
		}
	}
	if got := predict("model.safetensors"); !includes(got, want) {
		t.Errorf("the exported file answers %v, and the student %v", got, want)
	}

	url, stop := servedBy(t, programs.Worker, trained.Student)
	defer stop()
	response, err := http.Post(url+"/v1/predict", "image/png", bytes.NewReader(testfile.Read(t, example)))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var answer struct{ Results []any }
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || !includes(answer.Results, []any{want}) {
		t.Errorf("the server answers %v, %v, and the student %v", answer, err, want)
	}
}

// includes reports whether decoded JSON has all that want has, with nearly the same numbers.
func includes(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, _ := got.(map[string]any)
		for key, value := range want {
			if !includes(object[key], value) {
				return false
			}
		}
		return true
	case []any:
		list, _ := got.([]any)
		return len(list) >= len(want) && slices.EqualFunc(list[:len(want)], want, includes)
	case float64:
		number, ok := got.(float64)
		return ok && math.Abs(number-want) < 1e-3
	}
	return got == want
}
