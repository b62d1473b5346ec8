package command

import (
	"bytes"
	"image"
	"image/png"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/learn/drift"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testsite"
)

var wardrobe = []string{"Coat", "Sneaker", "Trouser", "Bag"}

// settled returns a model that knows the site of the example's images.
func settled(t *testing.T, model string) string {
	t.Helper()
	testsite.Settle(t, model, clothes(t, 0, 30, wardrobe...))
	return model
}

// negatives returns a folder with the negatives of a folder's images, and those by their names in a folder of --keep-unsure.
func negatives(t *testing.T, folder string) (string, map[string][]byte) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(folder, "*", "*.png"))
	succeeds(t, err)
	files := map[string][]byte{}
	for _, name := range names {
		img, err := png.Decode(bytes.NewReader(read(t, name)))
		succeeds(t, err)
		for i := range img.(*image.Gray).Pix {
			img.(*image.Gray).Pix[i] ^= 255
		}
		data := testfile.PNG(t, img)
		files[dataset.Sum(data)+".png"] = data
	}
	return album(t, files), files
}

func namesIn(folder string) (names []string) {
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestPredictNoticesAnotherSite(t *testing.T) {
	t.Parallel()
	model, home, kept := settled(t, copied(t)), clothes(t, 30, 10, wardrobe...), filepath.Join(t.TempDir(), "kept")
	away, files := negatives(t, home)
	few, _ := negatives(t, clothes(t, 30, 7, wardrobe...))
	predictSays(t, "kept no images, since these are like the training images\n$", model, home, "--keep-unsure", kept)
	predictSays(t, "it takes 30 different ones to notice another site, but there were only 28\n$", model, few, "--keep-unsure", kept)
	out, messages, err := perform(predictCommand(), nil, model, away, "--json")
	if err != nil || strings.Contains(out, "--site") || strings.Count(messages, "warning") != 1 || !strings.HasSuffix(messages, "coordinator update JOB --site "+away+"\n") {
		t.Errorf("%v: %s", err, messages)
	}

	// A small folder gets the lowest checksums.
	predictSays(t, "--site "+regexp.QuoteMeta(kept)+"\n$", model, away, "--keep-unsure", kept, "--keep-size", "8KB")
	all := slices.Sorted(maps.Keys(files))
	if got := namesIn(kept); len(got) < 5 || len(got) > 30 || !slices.Equal(got, all[:len(got)]) {
		t.Errorf("the folder has %q", got)
	}

	testfile.Write(t, filepath.Join(model, drift.File), []byte("damaged"))
	failsWith(t, fails(predictCommand(), model, home), "remove it, or run pupil eval RUN --write")
}

func TestCascadeKeepsTheSiteApart(t *testing.T) {
	t.Parallel()
	best, kept := settled(t, testcascade.Write(t, teacher, 1)), t.TempDir()
	away, files := negatives(t, clothes(t, 30, 10, wardrobe...))
	_, unsure := predictionsOf(t, best, away)
	site := filepath.Join(kept, "site")
	for range 2 {
		predictSays(t, "--site "+regexp.QuoteMeta(site)+"\n$", best, away, "--keep-unsure", kept)
	}
	if own, _ := filepath.Glob(filepath.Join(kept, "*.png")); len(own) != unsure || unsure == len(files) || len(namesIn(site)) != len(files) {
		t.Errorf("%d of %d unsure images are kept, and %d of the site's %d", len(own), unsure, len(namesIn(site)), len(files))
	}
}

func TestServeKeepsAnotherSite(t *testing.T) {
	kept := t.TempDir()
	_, files := negatives(t, clothes(t, 30, 10, wardrobe...))
	url, end := serving(t, settled(t, copied(t)), "--keep-unsure", kept)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		servedAnswer(t, url, files[name])
	}
	response, err := http.Get(url + "/metrics")
	succeeds(t, err)
	defer response.Body.Close()
	if metrics, _ := io.ReadAll(response.Body); !regexp.MustCompile(`\npupil_serve_site_shift [1-9]`).Match(metrics) {
		t.Errorf("no shift in %s", metrics)
	}
	if succeeds(t, end()); len(namesIn(kept)) != len(files)-drift.LeastImages+1 {
		t.Errorf("the folder has %q", namesIn(kept))
	}
}
