//go:build exports

package testcluster_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"image"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmaps"
)

// snapshots writes three images, none square or of a network's size. The first is a JPEG of 3 : 2 that a camera has stored on its side. The second is an
// upright PNG with transparent stripes, and a gamma that browsers would apply. The third is a strip that students for masks and boxes see in tiles.
func snapshots(t *testing.T) (turned, upright, strip string) {
	photo, err := augment.Decode(testfile.Read(t, filepath.Join(testcluster.Root(), "augment/testdata/photo.jpg")), 3)
	if err != nil {
		t.Fatal(err)
	}
	write := func(name string, data ...[]byte) string {
		file := filepath.Join(t.TempDir(), name)
		testfile.Write(t, file, slices.Concat(data...))
		return file
	}
	jpeg := testfile.JPEG(t, photo.Drawn(203, 301), 90)
	const orientation = "\xff\xe1\x00\x22Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	const width, height = 97, 187 // the width shrinks more, so Pillow too resizes that first, and rounds alike
	clipped := image.NewNRGBA(image.Rect(0, 0, width, height))
	for i, opaque := 0, photo.Drawn(width, height); i < width*height; i++ {
		if x, y := i%width, i/width; x/20%2 == 1 {
			clipped.Set(x, y, opaque.At(x, y))
		}
	}
	const header, gamma = 33, "gAMA\x00\x01\x86\xa0"
	png, chunk := testfile.PNG(t, clipped), binary.BigEndian.AppendUint32([]byte("\x00\x00\x00\x04"+gamma), crc32.ChecksumIEEE([]byte(gamma)))
	return write("turned.jpg", jpeg[:2], []byte(orientation), jpeg[2:]), write("upright.png", png[:header], chunk, png[header:]),
		write("strip.png", testfile.PNG(t, photo.Drawn(1500, 80)))
}

// reconfigured is a copy of a student with more keys in its config.json.
func reconfigured(t *testing.T, student, keys string) string {
	config := filepath.Join(testfile.Copy(t, t.TempDir(), student), "config.json")
	testfile.Write(t, config, bytes.Replace(testfile.Read(t, config), []byte("{"), []byte("{"+keys), 1))
	return filepath.Dir(config)
}

// studentsOfEachTask returns folders by their task. Those for tags and a number have a fitted head, and other ways to make a square.
func studentsOfEachTask(t *testing.T) map[string]string {
	trained := filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher")
	students := map[string]string{
		target.Classes: trained,
		target.Masks:   testmaps.New(t, target.Masks, "mobilenet_v3_small").Folder,
		target.Boxes:   reconfigured(t, testmaps.New(t, target.Boxes, "resnet18").Folder, `"rounded": true,`), // as Pillow does; untrained boxes flicker
	}
	few := filepath.Join(clothes(t, 3), "few")
	labelClothes(t, filepath.Join(few, "train"))
	files, _ := filepath.Glob(filepath.Join(few, "train", "*", "*"))
	heights := []byte("file,height\n")
	for i, file := range files { // so many different ones that an answer is never just one of them
		heights = fmt.Appendf(heights, "%s,%g\n", filepath.Base(file), float64(i)+math.Sin(float64(i)))
	}
	testfile.Write(t, filepath.Join(few, "height.csv"), heights)
	for task, c := range map[string][2]string{
		target.Tags: {"tags.csv", `"resize": 33, "interpolation": "bicubic",`}, target.Number: {"height.csv", `"resize": 31, "crop": "squash", "background": "black",`},
	} {
		students[task] = reconfigured(t, trained, c[1])
		worker(t, "fit-head", students[task], filepath.Join(few, "train"), "--labels", filepath.Join(few, c[0]), "--task", task)
	}
	return students
}

// agreement collects the trials of students.
type agreement struct {
	t              *testing.T
	samples, pages []trial
}

func (a *agreement) predict(student string, images ...string) (all []prediction) {
	testfile.JSON(a.t, []byte("["+strings.ReplaceAll(strings.TrimSpace(worker(a.t, append([]string{"predict", student, "--json"}, images...)...)), "\n", ",")+"]"), &all)
	return all
}

// export returns the folder of a new file, and its sample code.
func (a *agreement) export(student, runtime, file string, flags ...string) (folder, code string) {
	var summary struct{ Usage string }
	folder = a.t.TempDir()
	testfile.JSON(a.t, []byte(worker(a.t, append([]string{"export", student, "--json", "--for", runtime, "--out", filepath.Join(folder, file)}, flags...)...)), &summary)
	return folder, summary.Usage
}

// add exports a student for every runtime. A file for masks or boxes has one shape, so it gets the first image by default, and the second with --shape:
// its own, or any where the runtime allows that.
func (a *agreement) add(task, student string, images []string) {
	want, dense := a.predict(student, images...), target.Dense(task)
	if d := want[0].distance(want[1]); d < 0.05 || task == target.Boxes && len(want[0].Boxes) < 10 {
		a.t.Errorf("%s: %+v is too like %+v to compare anything", task, want[0], want[1])
	}
	for runtime, file := range map[string]string{"": "s.onnx", "onnxruntime": "s.onnx", "opencv": "s.onnx", "tflite": "model.tflite"} {
		if runtime == "opencv" && task == target.Boxes {
			continue
		}
		folder, code := a.export(student, runtime, file)
		for i := range 2 {
			if dense && i == 1 {
				folder, code = a.export(student, runtime, file, "--shape", cmp.Or(map[string]string{"opencv": "64x128", "tflite": "64x128"}[runtime], "any"))
			}
			a.samples = append(a.samples, trial{folder, images[i], code, "the sample code for " + runtime, task, want[i]})
		}
		if dense { // each pixel is repeated for a camera's larger frame, so that the file's own scaling must give the student's input back
			folder, code = a.export(student, runtime, file, "--shape", "288x192")
			code = strings.Replace(code, "(288, 192), Image.BILINEAR)", "(96, 64), Image.BILINEAR).resize((288, 192), Image.NEAREST)", 1)
			a.samples = append(a.samples, trial{folder, images[0], code, "a larger frame in " + runtime, task, want[0]})
		}
	}
	folder, code := a.export(student, "browser", "")
	testfile.Write(a.t, filepath.Join(folder, "sample.html"), []byte(code))
	for i, image := range images {
		a.pages = append(a.pages, trial{folder, image, "index.html", "the page", task, want[i]})
	}
	a.pages = append(a.pages, trial{folder, images[1], "sample.html", "the sample page", task, want[1]})
	folder, _ = a.export(student, "", "s.safetensors")
	for i, got := range a.predict(filepath.Join(folder, "s.safetensors"), images...) {
		a.check(trial{Image: images[i], name: "safetensors", task: task, want: want[i]}, got, 0)
	}
}

// addPhotoPrism gives its file the pixels of the sample code for ONNX Runtime, in the layout that PhotoPrism uses.
func (a *agreement) addPhotoPrism(student, image string) {
	_, code := a.export(student, "onnxruntime", "s.onnx")
	folder, _ := a.export(student, "photoprism", "s.onnx")
	code = strings.NewReplacer(": pixels}", `: pixels.transpose(0, 3, 1, 2).astype("float32")}`, "s.txt", "labels.txt").Replace(code)
	a.samples = append(a.samples, trial{folder, image, code, "PhotoPrism", target.Classes, a.predict(student, image)[0]})
}

func (a *agreement) check(c trial, got prediction, tolerance float64) {
	if d := c.want.distance(got); !(d <= tolerance) {
		a.t.Errorf("%s, %s, %s: off by %.2g: %+v, want %+v", c.task, c.name, filepath.Base(c.Image), d, got, c.want)
	}
}

// TestExportsAgreeWithPredict goes from an image's file to the answer, for each task and each kind of export.
func TestExportsAgreeWithPredict(t *testing.T) {
	t.Parallel()
	a := &agreement{t: t}
	turned, upright, strip := snapshots(t)
	for task, student := range studentsOfEachTask(t) {
		images := []string{turned, upright}
		if target.Dense(task) {
			images = append(images, strip)
		}
		a.add(task, student, images)
	}
	inColour, _ := untrained(t, "plain8", 32)
	a.addPhotoPrism(inColour, turned)

	var printed []string
	inSamples(t, runSamples, a.samples, &printed)
	for i, c := range a.samples { // their pixels are whole numbers
		a.check(c, printedBy(t, c.task, printed[i]), 0.01)
	}
	args := []string{filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/pages.js"), script(t, "node"), script(t, "browser")}
	for _, c := range a.pages {
		args = append(args, filepath.Join(c.Folder, c.Code), c.Image)
	}
	var answers []prediction
	decodeOutput(t, exec.CommandContext(t.Context(), "node", args...), &answers)
	for i, c := range a.pages {
		a.check(c, answers[i], 1e-3)
	}
}
