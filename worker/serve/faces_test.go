package serve_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

func TestFaces(t *testing.T) {
	m, err := inference.Open(t.Context(), testface.Model(t, true))
	if err != nil {
		t.Fatal(err)
	}
	finder, err := yunet.Open(t.Context(), testface.Finder(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	g := gallery.New(m.Digest, m.Network.Features())
	g.Faces = &gallery.Faces{Landmarks: testface.Landmarks(m.Config.Size)}
	set := images.FromFunc(6, func(i int) ([]byte, error) {
		return testface.PNG(t, testface.Draw(56, 56, testface.Face{Person: i / 3, Look: i, Cell: 8})), nil
	})
	if err := m.Stream(t.Context(), set, model.StreamConfig{Faces: &face.Search{Finder: finder, Landmarks: g.Faces.Landmarks}}, func(r model.Result) error {
		_, err := g.Add(fmt.Sprint("person ", g.Len()/3), "private/"+r.Name, r.Pooled)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	g.Calibrate(0.01)
	if _, err := serve.New(m, nil, g, serve.DefaultConfig()); err == nil || !strings.Contains(err.Error(), "face finder") {
		t.Errorf("without a finder: %v", err)
	}
	s := with(t, m, nil, g, func(c *serve.Config) {
		c.FaceFinder = func(*gallery.Faces) (*face.Finder, error) { return finder, nil }
	})
	party := testface.PNG(t, testface.Draw(200, 128, testface.Face{Person: 9, X: 136, Cell: 8}, testface.Face{Person: 1, Look: 4, Y: 16, Cell: 16}))
	request := testfile.Marshal(t, map[string]any{"images": []map[string][]byte{{"data": party}, {"data": square(t, 1)}}})
	code, body := s.post("/v1/identify", "application/json", request)
	var got struct{ Results []gallery.FacesAnswer }
	testfile.JSON(t, body, &got)
	if code != http.StatusOK || len(got.Results) != 2 || len(got.Results[0].Faces) != 2 || strings.Contains(string(body), "private") {
		t.Fatalf("%d: %s", code, body)
	}
	if r := got.Results[0]; r.Identity != "person 1" || r.Faces[0].Box != [4]float64{0, 16, 112, 128} || r.Faces[1].Known || len(got.Results[1].Faces) > 0 {
		t.Errorf("%s", body)
	}
	if code, body := s.post("/v1/identify", "image/png", party[:len(party)/2]); code != http.StatusUnprocessableEntity {
		t.Errorf("a broken image: %d, %s", code, body)
	}
	if code, body := s.post("/v1/features", "image/png", party); code != http.StatusOK {
		t.Errorf("features: %d, %s", code, body)
	}
	if _, body := s.do(s.request(http.MethodGet, "/v1/info", "", nil)); !strings.Contains(string(body), `"faces":true`) {
		t.Errorf("%s", body)
	}
}
