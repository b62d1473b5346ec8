package serve_test

import (
	"bytes"
	"math"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

const secret = "0123456789abcdef"

// detector serves a student for boxes.
func detector(t *testing.T, change func(*serve.Config)) *running {
	t.Helper()
	m, err := model.NewModel(testdense.Network(t, "boxes"))
	if err != nil {
		t.Fatal(err)
	}
	c, _ := m.Classifier(nil)
	return with(t, m, c, nil, change)
}

// deepStackForm has some fields, each as NAME=VALUE. The one called image is a file.
func deepStackForm(fields ...string) (kind string, body []byte) {
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	for _, field := range fields {
		if name, value, _ := strings.Cut(field, "="); name != "image" {
			_ = w.WriteField(name, value)
		} else if part, err := w.CreateFormFile(name, name); err == nil {
			_, _ = part.Write([]byte(value))
		}
	}
	w.Close()
	return w.FormDataContentType(), b.Bytes()
}

func TestDeepStackGivesThePredictedBoxes(t *testing.T) {
	r, picture := detector(t, nil), testdense.Picture(t, 90, 70)
	for _, tt := range []struct{ path, field, query string }{
		{"detection", "api_key=", ""},
		{"custom/birds", "min_confidence=0.3", "?threshold=0.3"},
		{"detection", "min_confidence=0", "?threshold=0.01"},
		{"detection?top=1", "min_confidence=", ""},
	} {
		var own struct{ Results []boxes.Prediction }
		_, body := r.post("/v1/predict"+tt.query, "image/png", picture)
		testfile.JSON(t, body, &own)
		want := own.Results[0].Boxes
		if strings.HasSuffix(tt.path, "top=1") {
			want = want[:1]
		}
		var got struct {
			Success     bool
			Predictions []map[string]any
		}
		kind, form := deepStackForm(tt.field, "image="+string(picture))
		_, body = r.post("/v1/vision/"+tt.path, kind, form)
		if testfile.JSON(t, body, &got); !got.Success || len(want) == 0 || len(got.Predictions) != len(want) {
			t.Fatalf("%+v: %.300s, want %d boxes", tt, body, len(want))
		}
		for i, p := range got.Predictions {
			for k, edge := range []string{"x_min", "y_min", "x_max", "y_max"} {
				if math.Abs(p[edge].(float64)-want[i].Box[k]) > 0.51 || p["label"] != want[i].Class || p["confidence"] != want[i].Score {
					t.Fatalf("%+v: %v, want %v", tt, p, want[i])
				}
			}
		}
	}
}

func TestDeepStackKeepsTokensAndLimits(t *testing.T) {
	r := detector(t, func(c *serve.Config) { c.Tokens, c.MaxBody, c.Pixels = []string{secret}, 20_000, 7000 })
	key, image := "api_key="+secret, "image="+string(testdense.Picture(t, 90, 70))
	for name, tt := range map[string]struct {
		fields []string
		want   int
	}{
		"the key first":   {[]string{key, image}, 200},
		"the key last":    {[]string{image, key}, 200},
		"no key":          {[]string{image}, 401},
		"a wrong key":     {[]string{"api_key=x", key, image}, 401},
		"no image":        {[]string{key}, 400},
		"two images":      {[]string{key, image, image}, 400},
		"a percentage":    {[]string{key, "min_confidence=45", image}, 400},
		"not a number":    {[]string{key, "min_confidence=NaN", image}, 400},
		"a broken image":  {[]string{key, image[:100]}, 422},
		"too many bytes":  {[]string{key, image + strings.Repeat(" ", 20_000)}, 413},
		"too many pixels": {[]string{key, "image=" + string(testdense.Picture(t, 90, 80))}, 413},
	} {
		kind, form := deepStackForm(tt.fields...)
		if code, body := r.post("/v1/vision/detection", kind, form); code != tt.want || bytes.Contains(body, []byte(`"success":true`)) != (code == http.StatusOK) {
			t.Errorf("%s: %d, %.200s", name, code, body)
		}
	}
	for form, want := range map[string]string{key: `"models":["pupil"]`, "": "api_key"} {
		if _, body := r.post("/v1/vision/custom/list", "application/x-www-form-urlencoded", []byte(form)); !bytes.Contains(body, []byte(want)) {
			t.Errorf("the list, with %q: %s", form, body)
		}
	}
	kind, form := deepStackForm(image)
	if code, body := start(t, nil).post("/v1/vision/detection", kind, form); code != http.StatusNotFound {
		t.Errorf("a classifier: %d, %s", code, body)
	}
}

func TestOnlyAPrivateServerOpensPaths(t *testing.T) {
	const path = "/v1/features?from=../../deploy/examples/fashion-mnist/test/shard-00000.tar"
	if code, body := start(t, nil).post(path, "", nil); code != http.StatusUnprocessableEntity {
		t.Errorf("%d, %.200s", code, body)
	}
}
