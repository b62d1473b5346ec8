package command

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/testfile"
)

func TestCalibrateTakesOnlyNewImages(t *testing.T) {
	modelFolder, photos := shoeModel(t), clothes(t, 40, 15, "Sandal", "Sneaker")
	_, messages, err := perform(calibrateCommand(), nil, modelFolder, photos, photos)
	if failsWith(t, err, "got 10"); !strings.Contains(messages, "40 images that the classifier has learned from; 10 duplicates") {
		t.Error(messages)
	}
	succeeds(t, fails(calibrateCommand(), modelFolder, clothes(t, 50, 10, "Sandal", "Sneaker")))
	predictSays(t, "precision may be much lower", modelFolder, clothes(t, 0, 20, "Coat"), "--min-precision", "0.8")
	testfile.Write(t, filepath.Join(modelFolder, model.ConfidenceFile), []byte(`{"version": 1, "temperature": -1}`))
	failsWith(t, fails(predictCommand(), modelFolder, photos, "--head", "own"), "the temperature is -1")
}
