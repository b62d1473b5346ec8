package serve_test

import (
	"bytes"
	"image/png"
	"net/http"
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
)

func TestMasksAndBoxes(t *testing.T) {
	for _, name := range []string{"masks", "boxes"} {
		m, err := model.NewModel(testdense.Network(t, name))
		if err != nil {
			t.Fatal(err)
		}
		c, _ := m.Classifier(nil)
		r, picture := with(t, m, c, nil, nil), testdense.Picture(t, 90, 70)
		var answer struct {
			Results []struct {
				Mask   []byte
				Counts map[string]int
			}
		}
		code, body := r.post("/v1/predict", "image/png", picture)
		if testfile.JSON(t, body, &answer); code != http.StatusOK {
			t.Fatalf("%s: %d, %s", name, code, body)
		}
		mask, _ := png.DecodeConfig(bytes.NewReader(answer.Results[0].Mask))
		if name == "masks" && (mask.Width != 90 || mask.Height != 70) || name == "boxes" && len(answer.Results[0].Counts) == 0 {
			t.Errorf("%s: %s", name, body)
		}
		if _, info := r.do(r.request(http.MethodGet, "/v1/info", "", nil)); !bytes.Contains(info, []byte(`"legend":[{"class":"leaf","colour":"#`)) {
			t.Errorf("%s: %s", name, info)
		}
		for path, want := range map[string]int{"features": 404, "classify": 404, "identify": 404, "predict?explain=true": 400} {
			if code, body := r.post("/v1/"+path, "image/png", picture); code != want {
				t.Errorf("%s, %s: %d, %s", name, path, code, body)
			}
		}
		if code, body := r.post("/v1/predict", "image/png", picture[:100]); code != http.StatusUnprocessableEntity {
			t.Errorf("%s, a broken image: %d, %s", name, code, body)
		}
	}
}
