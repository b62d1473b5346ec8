//go:build media

package command

import (
	"bytes"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/model/gallery"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

// party shows a stranger, and smaller, some person.
func party(person int) *augment.Image {
	return testface.Draw(208, 128, testface.Face{Person: 9, Y: 16, Cell: 16}, testface.Face{Person: person, Look: 1, X: 136, Y: 8, Cell: 8})
}

func TestFaces(t *testing.T) {
	model, finder, file := testface.Model(t, true), "--face-finder="+testface.Finder(t), filepath.Join(t.TempDir(), "people.gallery")
	text, _, err := perform(enrollCommand(), nil, model, portraits(t, nil), "--gallery", file, "--faces", finder)
	succeeds(t, err)
	hasAll(t, text, "9 images added; 9 of 3 identities", "estimated from the gallery's people")

	folder, drawn := album(t, map[string][]byte{"party.png": testface.PNG(t, party(1)), "wall.png": testface.PNG(t, testface.Draw(208, 128))}), t.TempDir()
	text, _, err = perform(identifyCommand(), nil, model, folder, "--gallery", file, finder, "--top", "1", "--draw", drawn)
	succeeds(t, err)
	hasAll(t, text, "party.png\tunknown\t", "\tat 0,16,112,128\t", "party.png\tbert\tbert 0.99", "\tat 136,8,192,64\t", "wall.png\tno face\t")
	if _, err := augment.Decode(read(t, filepath.Join(drawn, "party.identified.jpg")), 3); err != nil {
		t.Error(err)
	}
	text, _, err = perform(identifyCommand(), nil, model, folder, "--gallery", file, finder, "--json")
	succeeds(t, err)
	first, second, _ := strings.Cut(text, "\n")
	var got gallery.FacesAnswer
	if testfile.JSON(t, []byte(first), &got); len(got.Faces) != 2 || got.Known || got.Faces[1].Identity != "bert" || got.Faces[1].Box != [4]float64{136, 8, 192, 64} {
		t.Error(first)
	}
	hasAll(t, second, `"known":false`, `"candidates":[],"faces":[]`)

	frames := album(t, map[string][]byte{"0.png": testface.PNG(t, party(0)), "1.png": testface.PNG(t, testface.Draw(208, 128)), "2.png": testface.PNG(t, party(2))})
	clip := testvideo.Convert(t, filepath.Join(t.TempDir(), "party.avi"), "-framerate", "1", "-i", filepath.Join(frames, "%d.png"), "-c:v", "png")
	text, _, err = perform(identifyCommand(), nil, model, clip, "--gallery", file, finder)
	succeeds(t, err)
	hasAll(t, text, "party.avi@0:00\tanna\t", "party.avi@0:01\tno face\n", "party.avi\t3 frames: anna at 0:00; unknown at 0:00, 0:02; carla at 0:02\n")

	url, end := serving(t, model, "--gallery", file, finder)
	response, err := http.Post(url+"/v1/identify", "image/png", bytes.NewReader(testface.PNG(t, party(2))))
	succeeds(t, err)
	body, _ := io.ReadAll(response.Body)
	response.Body.Close()
	hasAll(t, string(body), `"box":[136,8,192,64]`, `"identity":"carla","known":true`)
	succeeds(t, end())
}
