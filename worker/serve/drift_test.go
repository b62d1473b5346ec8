package serve_test

import (
	"bytes"
	"image"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

// speckled is a picture of random blocks, which are red at home and blue elsewhere.
func speckled(t *testing.T, seed int, home bool) []byte {
	img, r := image.NewRGBA(image.Rect(0, 0, 4, 4)), random.New(random.PurposeTest, uint64(seed))
	for i := range img.Pix {
		if img.Pix[i] = byte(r.IntN(128)); i%4 == 3 {
			img.Pix[i] = 255
		} else if home && i%4 == 0 || !home && i%4 == 2 {
			img.Pix[i] += 127
		}
	}
	return testfile.PNG(t, img)
}

// A student for masks has only its backbone's mean to go by, and so stands for all tasks.
func TestAnotherSite(t *testing.T) {
	m, err := model.NewModel(testdense.Network(t, "masks"))
	if err != nil {
		t.Fatal(err)
	}
	var items []images.Item
	for seed := range 60 {
		items = append(items, images.Of("home", -1, speckled(t, seed, true)))
	}
	f, err := m.Collect(t.Context(), images.FromItems(nil, items...), model.StreamConfig{Dense: true})
	if err != nil {
		t.Fatal(err)
	}
	c, _ := m.Classifier(nil)
	c.Sites = drift.Fit(vector.Flat(f.Values, f.Width))
	send := func(r *running, first, count int, home bool) (notes int) {
		for seed := range count {
			response, err := http.Post(r.url+"/v1/predict", "image/png", bytes.NewReader(speckled(t, first+seed, home))) // openapi.json has no notes
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(response.Body)
			response.Body.Close()
			notes += bytes.Count(body, []byte(`"note":"move"`))
		}
		return notes
	}

	var log bytes.Buffer
	r := with(t, m, c, nil, func(c *serve.Config) { c.Logger, c.SiteWarning = slog.New(slog.NewTextHandler(&log, nil)), "move" })
	r.shows("/metrics", "pupil_serve_site_shift 0\n")
	notes := send(r, 100, 40, false) + send(r, 200, drift.Window, true)
	r.shows("/metrics", "pupil_serve_site_shift 0")
	if lines := strings.Split(log.String(), "\n"); notes != 0 || len(lines) != 3 || !strings.Contains(lines[0], "WARN msg=move") || !strings.Contains(lines[1], "again") {
		t.Errorf("%d notes, and the log is\n%s", notes, &log)
	}

	r = with(t, m, c, nil, func(c *serve.Config) { c.Private, c.SiteWarning = true, "move" })
	if notes := send(r, 100, 40, false); notes != 1 {
		t.Errorf("a private server's client gets %d notes", notes)
	}
}
