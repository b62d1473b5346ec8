//go:build exports

package onnxgraph_test

import (
	"bytes"
	"encoding/binary"
	"flag"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/net/encode"
	"pupil/internal/net/infer"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
)

var drawn = flag.Uint64("drawn", 300, "how many random chains of operators are compared with ONNX Runtime")

// inRuntime prints the outputs of each file, one after the other, with the channels of maps last.
const inRuntime = `
import base64, json, sys, numpy as np, onnxruntime as ort
options = ort.SessionOptions()
options.intra_op_num_threads, options.log_severity_level = 1, 3
options.graph_optimization_level = ort.GraphOptimizationLevel.ORT_DISABLE_ALL
printed = []
for case in json.load(sys.stdin):
    images = np.frombuffer(base64.b64decode(case["Images"]), "<f4").reshape(-1, case["Height"], case["Width"], case["Channels"])
    outputs = ort.InferenceSession(base64.b64decode(case["File"]), options).run(None, {"images": images.transpose(0, 3, 1, 2).copy()})
    printed.append([base64.b64encode((y.transpose(0, 2, 3, 1) if y.ndim == 4 else y).tobytes()).decode() for y in outputs])
print(json.dumps(printed))
`

func TestAgreesWithONNXRuntime(t *testing.T) {
	type request struct {
		testonnx.Network
		Images []byte
	}
	networks, requests := testonnx.Networks(), []request(nil)
	for seed := range *drawn {
		networks = append(networks, testonnx.Drawn(seed))
	}
	for _, n := range networks {
		requests = append(requests, request{n, encode.Float32(images(n))})
	}
	folder, err := exec.CommandContext(t.Context(), "../../../.ci/pinned", "samples").Output()
	if err != nil {
		t.Fatalf(".ci/pinned samples: %v", err)
	}
	var messages bytes.Buffer
	cmd := exec.CommandContext(t.Context(), filepath.Join(strings.TrimSpace(string(folder)), "bin/python"), "-c", inRuntime)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(testfile.Marshal(t, requests)), &messages
	printed, err := cmd.Output()
	if err != nil {
		t.Fatalf("ONNX Runtime: %v\n%s", err, &messages)
	}
	var theirs [][][]byte
	testfile.JSON(t, printed, &theirs)
	worst := 0.0
	for i, n := range networks {
		t.Run(n.Name, func(t *testing.T) {
			for k, got := range run(t, n, images(n), infer.FreezeConfig{}, 1) {
				want := make([]float32, len(theirs[i][k])/4)
				_, _ = binary.Decode(theirs[i][k], binary.LittleEndian, want) // there are enough bytes
				d := distance(t, got, want)
				if worst = max(worst, d); !(d <= 1e-4) {
					t.Errorf("output %d differs by %.2g of its largest value", k, d)
				}
			}
		})
	}
	t.Logf("the largest difference is %.2g", worst)
}
