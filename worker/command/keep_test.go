package command

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/data/dataset"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

func TestPredictKeepsUnsureImages(t *testing.T) {
	t.Parallel()
	best, photos, kept := testcascade.Write(t, teacher, 3), clothes(t, 0, 8, "Coat", "Pullover", "Shirt", "Bag"), filepath.Join(t.TempDir(), "kept")
	all, unsure := predictionsOf(t, best, photos)
	predictSays(t, fmt.Sprintf("kept %d new images in %s; to teach the student: coordinator update JOB --unlabelled", unsure, kept), best, photos, "--keep-unsure", kept)
	predictSays(t, fmt.Sprintf("kept 0 new images in %s, which has %d;", kept, unsure), best, photos, "--keep-unsure", kept)
	if again, byTeacher := predictionsOf(t, best, kept); len(again) != unsure || byTeacher != unsure {
		t.Errorf("the folder has %d images, of which %d are unsure; want %d", len(again), byTeacher, unsure)
	}
	predictSays(t, "has reached its --keep-size", best, photos, "--keep-unsure", t.TempDir(), "--keep-size", "2KB")

	file := filepath.Join(t.TempDir(), "file")
	testfile.Write(t, file, nil)
	predictSays(t, "some images are not kept", best, photos, "--keep-unsure", filepath.Join(file, "kept"))
	if answered, _ := predictionsOf(t, best, photos, "--keep-unsure", filepath.Join(file, "kept")); len(answered) != len(all) {
		t.Errorf("a folder that cannot be written leaves %d of %d answers", len(answered), len(all))
	}
	failsWith(t, fails(classifyCommand(), best, photos, "--keep-unsure", file), "no local folder")
	failsWith(t, fails(classifyCommand(), teacher, photos, "--keep-unsure", kept), "is no cascade")
	failsWith(t, fails(classifyCommand(), best, photos, "--keep-size", "1GB"), "no effect without --keep-unsure")
	failsWith(t, fails(classifyCommand(), best, photos, "--keep-unsure", kept, "--keep-size", "much"), "give a size above 0")
}

// servedAnswer returns a server's answer for an image.
func servedAnswer(t *testing.T, url string, image []byte) string {
	t.Helper()
	response, err := http.Post(url+"/v1/classify", "image/png", bytes.NewReader(image))
	succeeds(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	succeeds(t, err)
	return string(body)
}

func TestServeKeepsUnsureImages(t *testing.T) {
	best, kept, image := testcascade.Write(t, teacher, 0), t.TempDir(), square(t, 2)
	url, end := serving(t, best, "--keep-unsure", kept, "--teacher-share", "1")
	if answer := servedAnswer(t, url, image); !strings.Contains(answer, `"answered_by":"teacher"`) {
		t.Error(answer)
	}
	if succeeds(t, end()); !bytes.Equal(read(t, filepath.Join(kept, dataset.Sum(image)+".png")), image) {
		t.Error("the kept image has other bytes")
	}
}

func TestServeFollowsTheThreshold(t *testing.T) {
	before := followEvery
	followEvery = 10 * time.Millisecond
	defer func() { followEvery = before }()
	best := testcascade.Write(t, teacher, 0)
	url, end := serving(t, best)
	if answer := servedAnswer(t, url, square(t, 2)); !strings.Contains(answer, `"answered_by":"student"`) {
		t.Error(answer)
	}
	file := filepath.Join(best, "cascade.json")
	testfile.Write(t, file, bytes.Replace(read(t, file), []byte(`"threshold":0`), []byte(`"threshold":1000`), 1))
	for limit := testlimit.For(t, "the new threshold"); !strings.Contains(servedAnswer(t, url, square(t, 2)), `"answered_by":"teacher"`); {
		succeeds(t, context.Cause(limit))
	}
	succeeds(t, end())
}

func TestServeRefusesCascades(t *testing.T) {
	t.Parallel()
	refuses := func(want string, args ...string) {
		t.Helper()
		cmd := serveCommand()
		cmd.Flags().String("log-level", "info", "")
		cmd.Flags().String("log-format", "text", "")
		failsWith(t, fails(cmd, append(args, "--listen", "127.0.0.1:0")...), want)
	}
	best := testcascade.Write(t, teacher, 3)
	refuses("teacher queue is -1", best, "--teacher-queue=-1")
	refuses("--teacher-queue is for a cascade", teacher, "--teacher-queue=4")
	refuses("--teacher-share is for a cascade", best, "--teacher-share=0.5", "--head=none")
	refuses("is no cascade", teacher, "--keep-unsure", t.TempDir())
	succeeds(t, os.RemoveAll(filepath.Join(best, "teacher")))
	refuses("the teacher is missing", best)
}
