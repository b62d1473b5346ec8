//go:build media

package command

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/task/timeline"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

// visit writes a lossless clip of ten seconds, which shows square(1), but square(17) from 4 to 6.
func visit(t *testing.T, file string) string {
	return testvideo.Write(t, file, "nullsrc=s=28x28:r=4:d=10,format=gray,geq='st(0,1+16*between(T,4,5.9));200*between(X-ld(0),0,9)*between(Y-ld(0),0,9)'", "-c:v", "png")
}

// TestClipsOfEveryTask: a frame gets the answer of the same image, and the summary has the most of each label.
func TestClipsOfEveryTask(t *testing.T) {
	tagger, _ := headFor(t, "tags")
	measurer, _ := headFor(t, "number")
	card := album(t, map[string][]byte{"a.png": square(t, 17)})
	visit(t, filepath.Join(card, "b.avi"))
	for _, model := range []string{teacher, tagger, measurer, testdense.Folder(t, "masks"), testdense.Folder(t, "boxes")} {
		file := filepath.Join(t.TempDir(), "all.csv")
		lines, messages, err := perform(predictCommand(), nil, model, card, "--json", "--csv", file, "--draw", t.TempDir(), "--fps", "0.5")
		succeeds(t, err)
		var got []struct {
			Classes, Value        any
			Scores, Areas, Counts map[string]float64
			Clip                  *timeline.Timeline
		}
		testfile.JSON(t, []byte("["+strings.ReplaceAll(strings.TrimSpace(lines), "\n", ",")+"]"), &got)
		if len(got) != 7 || !reflect.DeepEqual(got[0], got[3]) || got[6].Clip.Frames != 5 || strings.Contains(messages, ".avi") {
			t.Fatal(lines, messages)
		}
		usual, rare, all := got[1], got[3], got[6]
		for _, label := range []string{"high", "low", "leaf", "lesion"} {
			if all.Scores[label] != max(usual.Scores[label], rare.Scores[label]) || all.Areas[label] != max(usual.Areas[label], rare.Areas[label]) ||
				all.Counts[label] != max(usual.Counts[label], rare.Counts[label]) {
				t.Errorf("the summary lacks the most of %s:\n%s", label, lines)
			}
		}
		rows, err := csv.NewReader(bytes.NewReader(read(t, file))).ReadAll()
		if err != nil || len(rows) != 8 || rows[4][slices.Index(rows[0], "time")] != "4.000" {
			t.Errorf("%q, %v", rows, err)
		}
	}
}

// TestClipOfCascade: each frame says who answered, and the frames that went to the teacher are kept, each once.
func TestClipOfCascade(t *testing.T) {
	best, kept := testcascade.Write(t, teacher, 3), t.TempDir()
	clip := visit(t, filepath.Join(t.TempDir(), "a.avi"))
	lines := printed(t, predictCommand(), best, clip, "--json", "--video", "frames", "--fps", "0.5", "--teacher-share", "1", "--keep-unsure", kept)
	if frames, _ := filepath.Glob(filepath.Join(kept, "[0-9a-f]*")); strings.Count(lines, `"answered_by":"teacher"`) < 5 || len(frames) != 2 {
		t.Errorf("of five frames with two scenes, %q are kept:\n%s", frames, lines)
	}
	predictSays(t, "the teacher answered 2 of 2 images", best, kept, "--teacher-share", "1")
}

func TestCameraTrapCard(t *testing.T) {
	model := t.TempDir()
	succeeds(t, fails(fitHeadCommand(), teacher, "--out", model,
		album(t, map[string][]byte{"empty/1.png": square(t, 1), "empty/2.png": square(t, 2), "fox/1.png": square(t, 16), "fox/2.png": square(t, 17)})))
	card := album(t, map[string][]byte{"1.png": square(t, 1), "3.mp4": []byte("cut short")})
	clip, sorted := visit(t, filepath.Join(card, "2.AVI")), filepath.Join(card, "sorted")
	predictSays(t, `^\S+1.png\tempty .*\n\S+2.AVI\tfox .*\t20 frames: empty at 0:00-0:03.5, 0:06-0:09.5; fox at 0:04-0:05.5\nleft out: \S+3.mp4`, model, card, "--threshold", "0")
	predictSays(t, `(?s)2.AVI@0:04.5\tfox.*2.AVI\tempty`, model, filepath.Join(card, "*.AVI"), "--background", "fox", "--threshold", "0")
	predictSays(t, `^name.*,novelty\n.*\nleft out: 3 videos`, model, card, clip, "--video", "skip", "--csv", "-")
	for _, want := range []string{"2 copied", "1 clip already in"} {
		predictSays(t, want, model, card, "--sort", sorted, "--xmp", "--min-confidence", "0", "--threshold", "0", "--video", "frames")
	}
	if xmp := read(t, filepath.Join(sorted, "fox", "2.AVI.xmp")); !bytes.Contains(xmp, []byte(">fox<")) {
		t.Errorf("%s", xmp)
	}
	for want, args := range map[string][]string{
		"cannot be read": {filepath.Join(card, "3.mp4")}, "--fps is 0": {clip, "--fps", "0"}, "not one of the classes": {clip, "--background", "elk"},
		"none of the videos": {album(t, map[string][]byte{"a.mp4": {0}})}, "need the frames": {clip, "--video", "summary", "--draw", t.TempDir()},
	} {
		failsWith(t, fails(predictCommand(), append([]string{model}, args...)...), want)
	}
	t.Setenv("PATH", "")
	predictSays(t, `(?s)1.png\tempty.*install ffmpeg`, model, card)
	failsWith(t, fails(predictCommand(), model, clip), "install ffmpeg")
}

func TestStreamFlags(t *testing.T) {
	clip := read(t, visit(t, filepath.Join(t.TempDir(), "a.avi")))
	camera := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(clip) }))
	camera.Config.ErrorLog = log.New(io.Discard, "", 0)
	camera.StartTLS()
	defer camera.Close()
	certificate := filepath.Join(t.TempDir(), "camera.pem")
	testfile.Write(t, certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: camera.Certificate().Raw}))
	failsWith(t, fails(predictCommand(), teacher, camera.URL, "--broken", "skip"), "--stream-ca")
	failsWith(t, fails(predictCommand(), teacher, camera.URL, "--stream-ca", certificate, "--stream-verify=false"), "either")
	for _, flag := range []string{"--stream-ca=" + certificate, "--stream-verify=false"} {
		predictSays(t, `\t1 frame: `, teacher, camera.URL, flag, "--fps", "0.1")
	}
}

// interrupter presses Ctrl-C when it gets a line.
type interrupter func()

func (interrupt interrupter) Write(line []byte) (int, error) {
	interrupt()
	return len(line), nil
}

func TestInterruptedStream(t *testing.T) {
	data, file := read(t, testvideo.Write(t, filepath.Join(t.TempDir(), "a.mkv"), testvideo.Noise(1, 200))), filepath.Join(t.TempDir(), "all.csv")
	endless, w := io.Pipe()
	defer w.Close()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cmd := predictCommand()
	cmd.SetIn(io.MultiReader(bytes.NewReader(data), endless))
	cmd.SetOut(interrupter(interrupt))
	cmd.SetArgs([]string{teacher, "-", "--csv", file})
	succeeds(t, cmd.ExecuteContext(ctx))
	if table := read(t, file); !bytes.Contains(table, []byte(" at 0:00")) {
		t.Errorf("there is no summary in\n%s", table)
	}
}

func TestImagesInAPipeAreVideo(t *testing.T) {
	testvideo.Install(t)
	lines, _, err := perform(predictCommand(), bytes.Repeat(square(t, 1), 20), teacher, "-", "--fps", "0.1")
	if err != nil || !strings.Contains(lines, "\t1 frame: ") {
		t.Errorf("%s%v", lines, err)
	}
}
