//go:build exports

package testcluster_test

import (
	"math"
	"path/filepath"
	"testing"

	"pupil/internal/learn/face"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
)

// facesInOpenCV prints an image's faces, the largest first, and its crop around some points.
const facesInOpenCV = `
import cv2, json, sys
import numpy as np
ask = json.load(sys.stdin)
image = cv2.imread(ask["image"])
_, faces = cv2.FaceDetectorYN.create(ask["finder"], "", image.shape[1::-1], 0.7).detect(image)
row = np.concatenate([np.zeros(4), np.ravel(ask["points"]), [1]]).astype(np.float32)
crop = cv2.FaceRecognizerSF.create(ask["model"], "").alignCrop(image, row)
print(json.dumps({"faces": sorted(faces.tolist(), key=lambda f: -f[2]), "crop": crop[:, :, ::-1].ravel().tolist()}))
`

// TestFacesInOpenCV: boxes, points and scores are those of FaceDetectorYN, and a crop is that of alignCrop.
func TestFacesInOpenCV(t *testing.T) {
	t.Parallel()
	img := testface.Draw(630, 620, testface.Face{X: 32, Cell: 32}, testface.Face{Person: 1, X: 496, Y: 48, Cell: 16}, testface.Face{Person: 2, X: 304, Y: 560, Cell: 8})
	file, network := filepath.Join(t.TempDir(), "faces.png"), testface.Finder(t)
	testfile.Write(t, file, testface.PNG(t, img))
	tilted := face.Face{Points: [5][2]float64{{60.3, 71.2}, {108.9, 52.4}, {97.1, 90.6}, {84.4, 126.8}, {127.5, 108.1}}} // whose crop leaves the image
	var want struct {
		Faces [][15]float64
		Crop  []int
	}
	ask := map[string]any{"image": file, "finder": network, "model": filepath.Join(testface.Model(t, true), "model.onnx"), "points": tilted.Points}
	inSamples(t, facesInOpenCV, ask, &want)

	finder, err := yunet.Open(t.Context(), network, nil)
	if err != nil {
		t.Fatal(err)
	}
	found, err := finder.Find(img)
	if err != nil || len(found) != 3 || len(want.Faces) != 3 {
		t.Fatalf("%v, %v; OpenCV finds %v", found, err, want.Faces)
	}
	for i, f := range found {
		got := []float64{f.Box[0], f.Box[1], f.Box[2] - f.Box[0], f.Box[3] - f.Box[1]}
		for _, p := range f.Points {
			got = append(got, p[:]...)
		}
		for k, v := range append(got, f.Score) {
			if !(math.Abs(v-want.Faces[i][k]) < 1e-3) {
				t.Errorf("value %d of face %d is %v; OpenCV has %v", k, i, v, want.Faces[i][k])
			}
		}
	}
	for i, v := range face.Align(img, tilted, face.ArcFace(112), 112).Pix {
		if d := int(v) - want.Crop[i]; d < -1 || d > 1 {
			t.Fatalf("value %d of the crop is %d; OpenCV has %d", i, v, want.Crop[i])
		}
	}
}
