//go:build exports

package testcluster_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testmaps"
	"pupil/internal/tools/testmodel"
)

// checkONNX prints the faults that the standard's checker finds, by file. It also infers every tensor's type and shape.
const checkONNX = `
import json, sys, onnx
faults = {}
for file in json.load(sys.stdin):
    try:
        onnx.checker.check_model(file, full_check=True)
    except Exception as fault:
        faults[file] = str(fault)
print(json.dumps(faults))
`

// TestONNXFilesFollowTheStandard checks each task in each form, and each operation of a network at both opsets and in int8.
func TestONNXFilesFollowTheStandard(t *testing.T) {
	t.Parallel()
	image, _, _ := snapshots(t)
	kinds := map[string]string{}
	export := func(name, folder string, forms ...string) {
		for _, flags := range forms {
			file := filepath.Join(t.TempDir(), "s.onnx")
			args := append([]string{"export", folder, "--out", file}, strings.Fields(flags)...)
			if strings.Contains(flags, "--precision") {
				args = append(args, "--images", image)
			}
			worker(t, args...)
			kinds[file] = name + " " + flags
		}
	}
	const opencv, half, int8 = "--for opencv", "--for onnxruntime --precision float16", "--for onnxruntime --precision int8"
	for task, folder := range studentsOfEachTask(t) {
		if export(task, folder, "", "--fold=false", "--for onnxruntime", half, int8); task != target.Boxes {
			export(task, folder, opencv)
		}
		if target.Dense(task) {
			export(task, folder, "--shape any", int8+" --shape any", "--shape 250x170", int8+" --shape 250x170")
		}
		if task == target.Masks {
			export(task, folder, opencv+" --shape 250x170")
		}
	}
	for _, architecture := range []string{"mobilenet_v3_small", "efficientnet_lite0_tf", "resnet20"} {
		folder, _ := untrained(t, architecture, 32)
		export(architecture, folder, "", opencv, int8)
	}
	folder, _ := untrained(t, "plain8", 32)
	m, err := inference.Open(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	export("cascade", testcascade.Write(t, folder, 1), "", "--fold=false", "--for onnxruntime")
	export("quick", testcascade.Quicken(t, testcascade.Run(t, folder), 1, ""), "--quick", "--quick --fold=false", "--quick --for onnxruntime")
	export("three-stages", testcascade.Quicken(t, testcascade.Write(t, folder, 1), 1, ""), "--quick", "--quick --for onnxruntime")
	detecting(t, m)
	export("plain8", folder, "--head none", "--novelty output", opencv+" --head none --fold=false", opencv+" --novelty output", opencv+" --novelty class",
		half+" --novelty output", int8+" --novelty class", "--for photoprism --novelty class", "--for photoprism --precision int8")
	for _, name := range []string{"dinov2-gated", "dinov2-registers", "dinov3-gated", "clip-classifier", "siglip", "vit_base_patch16_224"} {
		export(name, testmodel.Folder(t, name), "")
	}
	var faults map[string]string
	inSamples(t, checkONNX, slices.Collect(maps.Keys(kinds)), &faults)
	for file, fault := range faults {
		t.Errorf("%s: %s", kinds[file], fault)
	}
}

// compareMasks prints how far the probabilities of a file for OpenCV are from those of one for ONNX Runtime, in a current OpenCV and by the standard.
const compareMasks = `
import json, sys, cv2, numpy as np, onnxruntime
old, new, image = json.load(sys.stdin)
pixels = cv2.imread(image)[None, :, :, ::-1].copy()
planes = pixels.transpose(0, 3, 1, 2).astype("float32", order="C")
run = lambda file, images: onnxruntime.InferenceSession(file).run(["probabilities"], {"images": images})[0]
net = cv2.dnn.readNetFromONNX(old)
net.setInput(planes)
want = run(new, pixels)
print(json.dumps({name: float(abs(got - want).max()) for name, got in [("OpenCV", net.forward()), ("ONNX Runtime", run(old, planes))]}))
`

// TestMasksAtBothOpsets: Softmax and Resize meant something else in the opset that OpenCV gets, which the checker cannot notice.
func TestMasksAtBothOpsets(t *testing.T) {
	t.Parallel()
	e := newExportedMaps(t, testmaps.New(t, target.Masks, "mobilenet_v3_small"))
	var distances map[string]float64
	inSamples(t, compareMasks, []string{e.export("opencv", "float32", "s.onnx"), e.export("onnxruntime", "float32", "s.onnx"), filepath.Join(e.images, "a.png")}, &distances)
	for _, runtime := range []string{"OpenCV", "ONNX Runtime"} {
		if d, ok := distances[runtime]; !ok || d > 1e-4 {
			t.Errorf("in %s, the probabilities of %d classes differ by %v", runtime, len(testmaps.Classes), d)
		}
	}
}
