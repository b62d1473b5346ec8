package serve_test

import (
	"bytes"
	"net/http"
	"slices"
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/testfile"
)

func TestExplainsOnRequest(t *testing.T) {
	r := start(t, nil)
	kind, body := form(t, square(t, 1), square(t, 17))
	if code, answer := r.post("/v1/classify", kind, body); code != http.StatusOK || bytes.Contains(answer, []byte("explanation")) {
		t.Errorf("unasked: %d %s", code, answer)
	}
	if code, answer := r.post("/v1/classify?explain=1", kind, body); code != http.StatusBadRequest {
		t.Errorf("%d %s", code, answer)
	}
	_, answer := r.post("/v1/classify?explain=true", kind, body)
	var got struct {
		Results []struct{ Explanation model.Explanation }
	}
	testfile.JSON(t, answer, &got)
	if a, b := got.Results[0].Explanation, got.Results[1].Explanation; len(a.Heat) != a.Rows*a.Columns || slices.Equal(a.Heat, b.Heat) || a.Box != [4]float64{0, 0, 1, 1} {
		t.Errorf("%s", answer)
	}
}
