package studio

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pupil/coordinator/wire"
	"pupil/internal/net/target"
)

// Export is a form in which a student is taken along.
type Export struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	What string `json:"what"` // who takes it
	Use  string `json:"use"`  // the lines that use it; "": the manual has them

	file   string // that is written, or the folder; "": the student's own is packed as it is
	target string // of worker export; "": none
}

// always are the forms beside those for certain programs.
var always = []Export{
	{
		ID: "onnx", Name: "ONNX", What: "onnxruntime, and most other programs", file: "student.onnx",
		Use: `session = onnxruntime.InferenceSession("student.onnx")
about = session.get_modelmeta().custom_metadata_map  # the classes, and how pictures are prepared
print(session.run(["probabilities"], {"images": images}))  # float32 [number, 3, SIZE, SIZE]: PART`,
	},
	{
		ID: "pupil", Name: "Pupil", What: "the student itself, for this program on another machine",
		Use: `unzip -d student student.zip
worker classify student picture.jpg
worker serve student`,
	},
}

// known is what a page says of targets beyond what worker export tells. SIZE stands for the pixels of the student's pictures, CROP and PART for how they
// become a square.
var known = map[string]Export{
	"browser": {Name: "any browser", Use: `Unpack student-browser.zip, and open index.html in it.
On a phone the camera needs the folder to be served with HTTPS.`},
	"photoprism": {Name: "PhotoPrism"},
	"onnxruntime": {Name: "ONNX Runtime", Use: `const net = await ort.InferenceSession.create("student.onnx");
const { probabilities } = await net.run({ images: new ort.Tensor("uint8", pixels, [1, SIZE, SIZE, 3]) }); // RGB: PART
console.log(probabilities.data); // the classes are in student.txt`},
	"opencv": {Name: "OpenCV", Use: `net, names = cv2.dnn.readNetFromONNX("student.onnx"), open("student.txt").read().splitlines()
net.setInput(cv2.dnn.blobFromImage(cv2.imread("picture.jpg"), 1, (SIZE, SIZE), swapRB=True, crop=CROP))
print(names[net.forward().argmax()])`},
	"tflite": {Name: "TensorFlow Lite", file: "model", Use: `net = ai_edge_litert.interpreter.Interpreter("model.tflite"); net.allocate_tensors()
net.set_tensor(net.get_input_details()[0]["index"], pixels)  # uint8 [1, SIZE, SIZE, 3], RGB: PART
net.invoke(); print(net.get_tensor(net.get_output_details()[0]["index"]))  # the classes are in labelmap.txt`},
}

// first are the targets that people without a program of their own can use.
var first = []string{"browser", "tflite"}

// exports are the forms that the worker can write for a student with pictures of this size. With whole it sees them squashed, and not their centred square.
func exports(size int, whole bool) []Export {
	var out []Export
	for _, t := range target.All {
		e := known[t.Name]
		e.ID, e.Name, e.What, e.file, e.target = t.Name, cmp.Or(e.Name, t.Name), t.About, cmp.Or(e.file, "student")+t.Ending, t.Name
		out = append(out, e)
	}
	rank := func(e Export) int {
		if i := slices.Index(first, e.ID); i >= 0 {
			return i
		}
		return len(first)
	}
	slices.SortStableFunc(out, func(a, b Export) int { return rank(a) - rank(b) })
	out = append(out, always...)
	fill := strings.NewReplacer("SIZE", strconv.Itoa(size), "CROP", "True", "PART", "the picture's centred square")
	if whole {
		fill = strings.NewReplacer("SIZE", strconv.Itoa(size), "CROP", "False", "PART", "the whole picture, squashed")
	}
	for i := range out {
		out[i].Use = fill.Replace(out[i].Use)
	}
	return out
}

// export writes a student in one of the forms, and returns the file with its name. Several files become a zip archive.
func (s *Studio) export(ctx context.Context, number int, id string) (name string, data []byte, err error) {
	student := s.project.training(number, runFolder, wire.StudentFolder)
	for _, e := range exports(0, false) {
		if e.ID != id {
			continue
		}
		if e.file == "" {
			data, err := zipped(student)
			return "student.zip", data, err
		}
		folder, err := os.MkdirTemp(s.project.path(uploadsFolder), "export-*"+looseEnding)
		if err != nil {
			return "", nil, err
		}
		defer os.RemoveAll(folder)
		if _, err := s.worker(ctx, nil, "export", student, "--out", filepath.Join(folder, e.file), "--for", e.target); err != nil {
			return "", nil, err
		}
		entries, err := os.ReadDir(folder)
		if err != nil {
			return "", nil, err
		}
		if len(entries) == 1 && !entries[0].IsDir() {
			data, err := os.ReadFile(filepath.Join(folder, entries[0].Name()))
			return entries[0].Name(), data, err
		}
		data, err := zipped(folder)
		return "student-" + id + ".zip", data, err
	}
	return "", nil, fmt.Errorf("%w: there is no export %q", ErrMissing, id)
}

// zipped packs a folder.
func zipped(folder string) ([]byte, error) {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	err := w.AddFS(os.DirFS(folder))
	if err == nil {
		err = w.Close()
	}
	return b.Bytes(), err
}
