package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcascade"
)

// TestExportScoresTheCascade: the accuracy and the teacher's share are those of classify, also if the images have a class's new name.
func TestExportScoresTheCascade(t *testing.T) {
	t.Parallel()
	best, photos, file := testcascade.Write(t, teacher, 3), clothes(t, 0, 20, "Coat"), filepath.Join(t.TempDir(), "best.onnx")
	all, byTeacher := predictionsOf(t, best, photos)
	right := 0
	for _, p := range all {
		if p.Classes[0].Class == "Coat" {
			right++
		}
	}
	succeeds(t, os.Rename(filepath.Join(photos, "Coat"), filepath.Join(photos, "Mantel")))
	args := []string{best, "--for", "onnxruntime", "--out", file, "--images", photos, "--rename", "Coat=Mantel"}
	s, alone := exportOf(t, args...), exportOf(t, append(args, "--teacher-share=0")...)
	if s.Measured != 20 || *s.Accuracy != float64(right)/20 || s.Cascade.Share != float64(byTeacher)/20 || *alone.Accuracy <= *s.Accuracy {
		t.Errorf("%d right and %d by the teacher, but the export has %v and %+v, and its student %v", right, byTeacher, *s.Accuracy, s.Cascade, *alone.Accuracy)
	}
	if names := string(read(t, s.Labels)); !strings.Contains(names, "\nMantel\n") {
		t.Errorf("the names are %q", names)
	}
	if text := printed(t, exportCommand(), best, "--out", file); !strings.Contains(text, "a cascade for 10 classes\nthe teacher answers 30% of the held-out images") {
		t.Error(text)
	}
	failsWith(t, fails(classifyCommand(), file, photos), "it is an exported cascade")
}

func TestExportRefusesCascades(t *testing.T) {
	t.Parallel()
	best, folder := testcascade.Write(t, teacher, 3), t.TempDir()
	for _, flags := range []string{
		"s.safetensors", "s.tflite --for tflite", "s.tflite --for android", "chip --for micro", "page --for browser", "s.onnx --for opencv",
		"s.onnx --for photoprism", "s.onnx --for onnxruntime --precision int8", "s.onnx --for onnxruntime --precision float16", "s.onnx --novelty output",
	} {
		args := strings.Fields(flags)
		failsWith(t, fails(exportCommand(), append(args[1:], best, "--out", filepath.Join(folder, args[0]))...), "export its student, FOLDER/student")
	}
	file := filepath.Join(folder, "s.onnx")
	failsWith(t, fails(exportCommand(), teacher, "--out", file, "--teacher-share=0.5"), "is for a cascade")
	succeeds(t, os.RemoveAll(filepath.Join(best, "teacher")))
	failsWith(t, fails(exportCommand(), best, "--out", file), "the teacher is missing")
	if left, err := os.ReadDir(folder); err != nil || len(left) > 0 {
		t.Errorf("left %v: %v", left, err)
	}
}
