package command

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/worker/evaluation/report"
)

func TestEvalOfStudent(t *testing.T) {
	train, images, page := squaresAt(t, 0, 2, 4, 6), squaresAt(t, 1, 3, 5, 7), filepath.Join(t.TempDir(), "r.html")
	text, _, err := perform(evalCommand(), nil, teacher, "--train", train, "--test", images, "--teacher", copied(t), "--html", page, "--json")
	if err != nil {
		t.Fatal(err)
	}
	var r report.Report
	testfile.JSON(t, []byte(text), &r)
	if len(r.Networks) != 2 || r.Networks[0].Role != "student" || r.Train != 8 || r.Test != 8 || len(r.Networks[1].Measures.Robustness) != 15 {
		t.Errorf("report %.400s", text)
	}
	if p := r.Networks[0].Measures.Probe; p.Top1 < 0.9 || p.Top5 != 1 {
		t.Errorf("probe %+v", p)
	}
	if text := string(read(t, page)); !strings.Contains(text, "<svg") || !strings.Contains(text, "one was fitted to the 8 training images") {
		t.Error("the page has no plots, or does not say whose answers it shows")
	}
	text, _, err = perform(evalCommand(), nil, teacher, "--train", train, "--test", images, "--corruptions=false")
	if err != nil || !strings.Contains(text, "clusters that match") || strings.Contains(text, "rotation") || strings.Contains(text, "teacher") {
		t.Errorf("%s, %v", text, err)
	}
}

// A classifier's features are measured only on request.
func TestEvalOfClassifierIsShort(t *testing.T) {
	t.Parallel()
	model, train, images := copied(t), clothes(t, 0, 4, "Shirt", "Coat"), clothes(t, 4, 10, "Shirt", "Coat")
	succeeds(t, fails(fitHeadCommand(), model, train, "--c", "1"))
	page := filepath.Join(t.TempDir(), "r.html")
	text := printed(t, evalCommand(), model, "--train", train, "--test", images, "--html", page)
	hasAll(t, text, "AUC: 0.", "recall, weakest class first")
	hasAll(t, string(read(t, page)), "Recall against false alarms", "<svg")
	for _, unwanted := range []string{"top-5", "k-NN", "retrieval", "verification", "rotation"} {
		if strings.Contains(text+string(read(t, page)), unwanted) {
			t.Errorf("%s was not asked for:\n%s", unwanted, text)
		}
	}
	hasAll(t, printed(t, evalCommand(), model, "--train", train, "--test", images, "--full", "--corruptions=false"), "k-NN", "retrieval", "verification")
}

// The page shows the answers that classify gives, each mistake with its image.
func TestEvalPageShowsOwnAnswers(t *testing.T) {
	images, page := clothes(t, 0, 10, "Shirt", "Coat"), filepath.Join(t.TempDir(), "r.html")
	_, messages, err := perform(classifyCommand(), nil, teacher, images)
	_, score, _ := strings.Cut(messages, "right: ")
	var right int
	if _, unread := fmt.Sscanf(score, "%d", &right); err != nil || unread != nil || right == 20 {
		t.Fatal(messages, err)
	}
	if err := fails(evalCommand(), teacher, "--train", clothes(t, 10, 4, "Shirt", "Coat"), "--test", images, "--corruptions=false", "--html", page); err != nil {
		t.Fatal(err)
	}
	if text := string(read(t, page)); !strings.Contains(text, fmt.Sprint(right, " of 20 test images")) || strings.Count(text, "<img") != 20-right {
		t.Errorf("%d are right, and the page has %d images:\n%.4000s", right, strings.Count(text, "<img"), text)
	}
}

func TestEvalRefuses(t *testing.T) {
	images := corners(t)
	flat := album(t, map[string][]byte{"1.png": square(t, 1)})
	more := album(t, map[string][]byte{"near/1.png": square(t, 1), "else/1.png": square(t, 2)})
	broken := album(t, map[string][]byte{"near/1.png": square(t, 1), "far/1.png": []byte("x")})
	stopped := album(t, map[string][]byte{wire.RecordName: []byte(`{"spec": {}}`)})
	for want, args := range map[string][]string{
		"is not a run":                {teacher},
		"has no student yet":          {stopped},
		"give those with --test":      {teacher, "--train", images},
		"have 0 classes":              {teacher, "--train", flat, "--test", images},
		`the class "else"`:            {teacher, "--train", images, "--test", more},
		"1.png has no class":          {teacher, "--train", images, "--test", flat},
		"does not exist":              {teacher, "--train", squaresAt(t, 0, 2), "--test", squaresAt(t, 5), "--html", flat + "/no/r.html"},
		"no test image is left":       {teacher, "--train", images, "--test", images},
		"no usable model":             {flat, "--train", images, "--test", images},
		"--broken skip to leave such": {teacher, "--train", images, "--test", broken},
		"--threads is 0":              {teacher, "--threads", "0"},
	} {
		if err := fails(evalCommand(), args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", args, err, want)
		}
	}
	if left, err := os.ReadDir(flat); err != nil || len(left) != 1 {
		t.Errorf("failures leave %v, %v", left, err)
	}
}
