//go:build guides

package testcluster_test

import (
	"archive/tar"
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/teststore"
	"pupil/internal/tools/testvideo"
)

// moreClothes are the images that every reader has besides those of writeImages. No two rows share an image. In a name, # stands for a number that no
// other image in the row has, and @ for the number of its pair.
var moreClothes = []struct {
	name, classes string
	count         int // of each class
}{
	{"more-photos/CLASS/#.png", "Bag,Sneaker,Trouser", 4},
	{"new-photos/CLASS/#.png", "Bag,Sneaker,Trouser", 8},
	{"cartoons/#.png", "Bag,Sneaker,Trouser", 28},
	{"others/CLASS/#.png", "Coat,Dress,Shirt", 34},
	{"train/good/T1@_#.png", "Pullover", 42},
	{"train/defective/T2@_#.png", "Ankle boot", 42},
	{"test/good/T3@_#.png", "Pullover", 20},
	{"test/defective/T4@_#.png", "Ankle boot", 20},
	{"checked/good/T5@_#.png", "Pullover", 20},
	{"checked/defective/T6@_#.png", "Ankle boot", 20},
	{"later/good/T7@_#.png", "Pullover", 8},
	{"later/defective/T8@_#.png", "Ankle boot", 8},
}

// writeInputs writes the images that the guides expect a reader to have.
func writeInputs(t *testing.T, folder string) {
	writeImages(t, folder)
	writeShapes(t, filepath.Join(folder, "lesions"), "masks", 3, 3)
	writeShapes(t, filepath.Join(folder, "cells"), "boxes", 3, 3)
	testfile.Copy(t, filepath.Join(folder, "garden"), filepath.Join(folder, "cells", "many"))

	images := map[string][][]byte{}
	shard := tar.NewReader(bytes.NewReader(testfile.Read(t, filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist/test/shard-00000.tar"))))
	for h, err := shard.Next(); err == nil; h, err = shard.Next() {
		data, _ := io.ReadAll(shard)                                                // It is in memory.
		images[path.Dir(h.Name)] = slices.Insert(images[path.Dir(h.Name)], 0, data) // The last come first, since writeImages has taken the first.
	}
	for _, row := range moreClothes {
		for k, class := range strings.Split(row.classes, ",") {
			for i, data := range images[class][:row.count] {
				if strings.HasPrefix(row.name, "cartoons/") {
					data = tinted(t, data)
				}
				name := strings.NewReplacer("CLASS", class, "#", fmt.Sprint(len(images[class])-i+100*k), "@", fmt.Sprintf("%02d", i/2)).Replace(row.name)
				testfile.Write(t, filepath.Join(folder, name), data)
			}
			images[class] = images[class][row.count:]
		}
	}
}

// tinted turns a grey image into one from another site, which is blue on yellow.
func tinted(t *testing.T, data []byte) []byte {
	grey, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	m := image.NewRGBA(grey.Bounds())
	for i := range m.Rect.Dx() * m.Rect.Dy() {
		x, y := i%m.Rect.Dx(), i/m.Rect.Dx()
		v := color.GrayModel.Convert(grey.At(x, y)).(color.Gray).Y
		m.Set(x, y, color.RGBA{255 - v, 255 - v, 128 + v/2, 255})
	}
	return testfile.PNG(t, m)
}

// supplies are what only some pages need, by the names that these give in guides.
var supplies = map[string]func(*reader, *testing.T){
	"camera":    (*reader).startCamera,
	"cluster":   (*reader).startCluster,
	"detectors": (*reader).writeDetectors,
	"exiftool":  func(_ *reader, t *testing.T) { script(t, "exiftool") },
	"exports":   (*reader).writeExports,
	"faces":     (*reader).writeFaces,
	"faults":    (*reader).plantFaults,
	"job":       (*reader).writeJob,
	"listener":  (*reader).startListener,
	"patients":  (*reader).writePatients,
	"siglip":    (*reader).writeSigLIP,
	"store":     (*reader).startStore,
}

// supply gives the reader one of supplies or of sharedModels.
func (r *reader) supply(t *testing.T, name string) {
	if give := supplies[name]; give != nil {
		give(r, t)
	} else if r.shelf.runs[name] != nil {
		r.shelf.lend(t, name, r)
	} else {
		t.Fatalf("%s is neither in supplies nor in sharedModels", name)
	}
}

func (r *reader) write(t *testing.T, name string, data []byte) {
	testfile.Write(t, filepath.Join(r.folder, name), data)
}

// images returns the paths of the reader's files that match a pattern.
func (r *reader) images(pattern string) []string {
	files, _ := filepath.Glob(filepath.Join(r.folder, pattern)) // The patterns are well formed.
	return files
}

// writeJob writes a job.yaml that takes a moment.
func (r *reader) writeJob(t *testing.T) {
	r.run(t, "pupil data import sample data/train && pupil data import few data/test")
	r.write(t, "job.yaml", []byte(`name: faces
dataset: { train: data/train, test: data/test }
teacher: { model: ../deploy/examples/fashion-teacher }
student: { architecture: plain8, width: 0.125, size: 28, channels: 1 }
batch: 8
lanes: 2
steps: 4
`))
}

// writeExports writes the folder birds-2, whose labels are in export.csv, and as the aliases c1 and c2 in export.json.
func (r *reader) writeExports(t *testing.T) {
	table, records := []byte("file,photographer,species\n"), []map[string]string{}
	for i, class := range []string{"Bag", "Sneaker"} {
		for _, file := range r.images("new-photos/" + class + "/*") {
			name := class + filepath.Base(file)
			r.write(t, "birds-2/"+name, testfile.Read(t, file))
			table, records = fmt.Appendf(table, "%s,anna,%s\n", name, class), append(records, map[string]string{"file": name, "label": fmt.Sprint("c", i+1)})
		}
	}
	r.write(t, "export.csv", table)
	r.write(t, "export.json", testfile.Marshal(t, records))
}

// writePatients writes the folder patients, with two images of each patient and a table of their clinics.
func (r *reader) writePatients(t *testing.T) {
	table := []byte("file,clinic\n")
	for i, file := range r.images("sample/*/*") {
		name := fmt.Sprintf("%s/P%d_%s.png", filepath.Base(filepath.Dir(file)), i/2, []string{"left", "right"}[i%2])
		r.write(t, "patients/"+name, testfile.Read(t, file))
		table = fmt.Appendf(table, "%s,clinic %d\n", name, i%7)
	}
	r.write(t, "patients/clinics.csv", table)
}

// writeDetectors writes best.onnx, which finds the shapes in garden, and the results.json of another detector.
func (r *reader) writeDetectors(t *testing.T) {
	r.write(t, "best.onnx", testonnx.Spotter(8))
	var results []map[string]any
	for _, file := range r.images("garden/*") {
		for class := range 2 {
			results = append(results, map[string]any{"file_name": filepath.Base(file), "category_id": class, "bbox": []int{4 + 32*class, 20, 22, 22}, "score": 0.9})
		}
	}
	r.write(t, "results.json", testfile.Marshal(t, results))
}

// writeSigLIP writes the folder siglip, with a tiny network of that kind whose weights are random.
func (r *reader) writeSigLIP(t *testing.T) {
	testfile.Copy(t, filepath.Join(r.folder, "siglip"), testmodel.Reader(t, "siglip", filepath.Join(testcluster.Root(), "internal/zoo/tokenizer/testdata/siglip")))
}

// writeFaces replaces photos by drawn faces, and adds people and party.jpg. The real networks find no drawn faces, so those of testface stand in for them:
// MODEL for SFace, and another for YuNet.
func (r *reader) writeFaces(t *testing.T) {
	draw := func(name string, person, look int) {
		r.write(t, name, testface.PNG(t, testface.Draw(160, 96, testface.Face{Person: person, Look: look, X: 8 * (1 + look), Y: 16, Cell: 8})))
	}
	r.run(t, "rm -r photos")
	for i := range 60 {
		draw(fmt.Sprintf("photos/%d.png", i), i, 0)
	}
	for i := range 9 {
		draw(fmt.Sprintf("people/p%d/%d.png", i%3, i), 1000+i%3, i)
	}
	draw("party.jpg", 1000, 10)
	testfile.Copy(t, filepath.Join(r.folder, "MODEL"), testface.WideModel(t))
	r.environment = append(r.environment, "PUPIL_FACE_FINDER="+testface.Finder(t))
}

// plantFaults adds a wrong label and a duplicate to each class of photos, and a series of six drawings to the first.
func (r *reader) plantFaults(t *testing.T) {
	classes := r.images("photos/*")
	for i, class := range classes {
		images, _ := filepath.Glob(filepath.Join(class, "*"))
		testfile.Write(t, filepath.Join(class, "copy.png"), testfile.Read(t, images[0]))
		if err := os.Rename(images[1], filepath.Join(classes[(i+1)%len(classes)], "wrong.png")); err != nil {
			t.Fatal(err)
		}
	}
	drawn := t.TempDir()
	writeShapes(t, drawn, "boxes", 0, 6)
	for i := range 6 {
		name := fmt.Sprint(i, ".png")
		testfile.Write(t, filepath.Join(classes[0], "frame"+name), testfile.Read(t, filepath.Join(drawn, "many", name)))
	}
}

// startCamera writes two clips of a bag, in the second of which a sneaker passes. It serves the first at $CAMERA, and with TLS at $SECURE_CAMERA.
func (r *reader) startCamera(t *testing.T) {
	testvideo.Install(t)
	for i := range 40 {
		class := "Bag"
		if 8 <= i && i <= 12 {
			class = "Sneaker"
		}
		r.write(t, fmt.Sprintf("frames/%d.png", i), testfile.Read(t, r.images("photos/" + class + "/*")[0]))
	}
	const encode = "ffmpeg -v error -framerate 2 -i frames/%d.png -qp 0 -movflags faststart "
	r.run(t, "mkdir -p card/DCIM && "+encode+"-start_number 0 -vf 'select=gte(n\\,20),setpts=N/2/TB' card/DCIM/0003.MP4 && "+encode+"card/DCIM/0004.MP4")
	clip := http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		http.ServeFile(w, q, filepath.Join(r.folder, "card/DCIM/0003.MP4"))
	})
	r.announce(t, "CAMERA", httptest.NewServer(clip))
	r.announce(t, "SECURE_CAMERA", httptest.NewTLSServer(clip))
}

// startListener starts a server at $LISTENER that accepts any request, in place of a program that is not ours.
func (r *reader) startListener(t *testing.T) {
	r.announce(t, "LISTENER", httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
}

// announce puts a server's host and port into a variable. The server ends with the test.
func (r *reader) announce(t *testing.T, variable string, s *httptest.Server) {
	t.Cleanup(s.Close)
	r.environment = append(r.environment, variable+"="+s.Listener.Addr().String())
}

// startStore starts the store of s3://bucket, and gives the reader its keys. $UPLOADED is the place of some images there.
func (r *reader) startStore(t *testing.T) {
	s := teststore.Versity(t)
	if err := s.MakeBucket(t.Context(), "bucket"); err != nil {
		t.Fatal(err)
	}
	r.environment = slices.Concat(r.environment, teststore.Environment(), []string{"PUPIL_S3_ENDPOINT=" + s.Endpoint, "PUPIL_CACHE_DIR=" + t.TempDir()})
	r.environment = append(r.environment, "UPLOADED="+s.Upload(t, filepath.Join(r.folder, "garden"), "photos"))
}

// startCluster starts a coordinator with the reader's variables, and gives the reader its address and token.
func (r *reader) startCluster(t *testing.T) {
	c := testcluster.StartCoordinatorsOf(t, testcluster.Build(t).With(r.environment...), 1)
	c.JSON(&api.Status{}, "status") // This waits for a leader.
	r.environment = append(r.environment, "PUPIL_COORDINATOR="+c.APIs[0], "PUPIL_TOKEN_FILE="+filepath.Join(c.Folder, "token"))
}
