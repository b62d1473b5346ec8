//go:build media

package command

import (
	"bytes"
	"io"
	"net/http"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testface"
	"pupil/internal/tools/testvideo"
)

// The faces lie in other places in the new photographs, so only a command that finds them can be right.
func TestClassifierOfFaces(t *testing.T) {
	model, finder, people := testface.Model(t, true), "--face-finder="+testface.Finder(t), portraits(t, nil)
	wall := testface.PNG(t, testface.Draw(200, 120))
	fresh := album(t, map[string][]byte{"anna/0.png": photograph(t, 5, 0, 1), "anna/1.png": wall, "bert/0.png": photograph(t, 5, 1, 2), "carla/0.png": photograph(t, 5, 2, 0)})
	hasAll(t, output(t, evalCommand(), model, "--train", people, "--test", fresh, finder), "1.png has no face", "100.0")
	output(t, fitHeadCommand(), model, people, finder)
	hasAll(t, output(t, predictCommand(), model, fresh, finder),
		"anna/0.png\tanna ", "bert/0.png\tbert ", "carla/0.png\tcarla ", "1.png has no face", "only the largest face counts in 3 photographs")
	clip := testvideo.Convert(t, filepath.Join(t.TempDir(), "a.avi"), "-framerate", "1", "-i", filepath.Join(fresh, "anna", "%d.png"), "-c:v", "png")
	hasAll(t, output(t, predictCommand(), model, clip, finder), "a.avi@0:00\tanna ", "1 frame without a face")

	url, end := serving(t, model, finder)
	for route, want := range map[string]string{"features": `{"box":[136,0,192,56],"features":[`, "predict": `[{"class":"carla"`} {
		for want, image := range map[string][]byte{want: photograph(t, 5, 2, 0), `"no_face"`: wall} {
			response, err := http.Post(url+"/v1/"+route, "image/png", bytes.NewReader(image))
			succeeds(t, err)
			body, _ := io.ReadAll(response.Body)
			response.Body.Close()
			hasAll(t, string(body), want)
		}
	}
	succeeds(t, end())

	output(t, fitHeadCommand(), model, people, "--faces=false", "--replace")
	hasAll(t, output(t, predictCommand(), model, fresh), "its head was fitted to images as they were", "anna/1.png\t")
}
