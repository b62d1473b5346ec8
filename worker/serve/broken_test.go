package serve_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pupil/internal/model/gallery"
	"pupil/internal/task/classes"
)

// One broken image of several costs the others nothing, and is named. Who looks at the status alone sees what a single one gives.
func TestOneOfSeveralIsBroken(t *testing.T) {
	r := start(t, nil)
	heic := append([]byte("\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic"), make([]byte, 100)...)
	kind, body := form(t, square(t, 1), square(t, 2)[:50], square(t, 3), heic, square(t, 4))
	for _, path := range []string{"/v1/features", "/v1/classify", "/v1/identify"} {
		code, answer := r.post(path, kind, body)
		type failure struct{ Code, Message string }
		var a struct {
			Error   failure
			Student string
			Results []struct {
				Name       string
				Error      *failure
				Features   []float32
				Classes    []classes.Guess
				Candidates []gallery.Candidate
			}
		}
		if err := json.Unmarshal(answer, &a); err != nil || code != 422 || a.Error.Code != "broken_image" || !strings.Contains(a.Error.Message, "1.png") || a.Student == "" || len(a.Results) != 5 {
			t.Fatalf("%s: %d %s, %v", path, code, answer, err)
		}
		for i, one := range a.Results {
			want := map[int]string{1: "broken_image", 3: "unread_format"}[i]
			if one.Name != fmt.Sprint(i, ".png") || (one.Error == nil) != (want == "") || one.Error != nil && one.Error.Code != want ||
				(one.Error == nil) != (len(one.Features)+len(one.Classes)+len(one.Candidates) > 0) {
				t.Errorf("%s: %d: %+v", path, i, one)
			}
		}
	}
	if code, answer := r.post("/v1/features", "image/heic", heic); code != 422 || !strings.Contains(string(answer), "unread_format") || strings.Contains(string(answer), "results") {
		t.Errorf("alone: %d %s", code, answer)
	}
}
