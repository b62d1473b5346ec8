//go:build layouts

package testcluster_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// writeLayouts stores the same four bags and four coats in every way, some with two unlabelled images.
func writeLayouts(t *testing.T, root string) {
	write := func(data []byte, names ...string) {
		for _, name := range names {
			testfile.Write(t, filepath.Join(root, name), data)
		}
	}
	table := "file,label\n"
	for i := range 8 {
		class, name := []string{"Bag", "Coat"}[i%2], fmt.Sprint(i, ".png")
		write(testscene.View{Scene: i, Side: 32}.PNG(t), "folders/"+class+"/"+name, "wrapped/images/"+class+"/"+name, "few/"+class+"/"+name,
			"splits/train/"+class+"/"+name, "table/"+name, "bare/"+name, "names/"+class+"."+name, "sidecars/"+name)
		write([]byte(class), fmt.Sprint("sidecars/", i, ".cls"))
		table += name + "," + class + "\n"
	}
	write([]byte(table), "table/labels.csv", "elsewhere/given.csv")
	for i, class := range []string{"Bag", "Coat"} {
		name := fmt.Sprint(8+i, ".png")
		write(testscene.View{Scene: 8 + i, Side: 32}.PNG(t), "few/unlabelled/"+name, "table/unlabelled/"+name, "splits/test/"+class+"/"+name)
	}
	coordinator := testcluster.Build(t).Coordinator
	says(t, root, "", coordinator, "data", "import", "few", "packed", "--classes", "Coat,Bag", "--shard-size", "3")
	says(t, root, "", coordinator, "data", "import", "splits", "job")
	write(testscene.View{Side: 32}.PNG(t), "job/caught.png")
	write([]byte("name: job"), "job/job.yaml")
	write([]byte(`{"name": "of another program"}`), "folders/manifest.json")
	write([]byte(`["0123456789abcdef"]`), "packed/originals.json")
	write([]byte(`{"0123456789abcdef":"fedcba9876543210"}`), "packed/reduced.json")
	for _, name := range []string{"table.zip", "splits.zip", "packed.zip", "few.tar", "sidecars.tar", "packed.tar"} {
		var b bytes.Buffer
		var w interface {
			AddFS(fs.FS) error
			Close() error
		} = tar.NewWriter(&b)
		folder, ending, _ := strings.Cut(name, ".")
		if ending == "zip" {
			w = zip.NewWriter(&b)
		}
		if err := errors.Join(w.AddFS(os.DirFS(filepath.Join(root, folder))), w.Close()); err != nil {
			t.Fatal(err)
		}
		write(b.Bytes(), name)
	}
}

// TestLayouts: commands find the same labels, however they are given. They share one reader, so every layout goes through one command of each
// program. All commands get a packed dataset, a table beside unlabelled images, splits, and labels from a flag.
func TestLayouts(t *testing.T) {
	t.Parallel()
	b, root, model := testcluster.Build(t), t.TempDir(), filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher")
	writeLayouts(t, root)
	for given, c := range map[string]struct{ unlabelled, test int }{
		"folders": {}, "wrapped": {}, "sidecars": {}, "sidecars.tar": {}, "splits.zip/train": {}, "names --labels names": {}, "bare --labels elsewhere/given.csv": {},
		"few": {2, 0}, "few.tar": {2, 0}, "table": {2, 0}, "table.zip": {2, 0}, "packed": {2, 0}, "packed.zip": {2, 0}, "packed.tar": {2, 0},
		"splits": {0, 2}, "job": {0, 2},
	} {
		t.Run(given, func(t *testing.T) {
			out, images := t.TempDir()+"/", strings.Fields(given)
			try := func(want string, command ...string) {
				t.Helper()
				says(t, root, want, append(command, images[1:]...)...)
			}
			place, labelled := images[0], 8+c.test
			try(fmt.Sprint(8+c.unlabelled, " images of 2 classes"), b.Coordinator, "data", "import", place, out+"packed")
			try(fmt.Sprintf(`"images":%d,`, labelled+c.unlabelled), b.Worker, "extract", model, place, "--out", out+"features.csv", "--json")
			if n := bytes.Count(testfile.Read(t, out+"features.csv"), []byte(",Coat,")); n != labelled/2 {
				t.Errorf("extract labels %d images as coats", n)
			}
			if !slices.Contains([]string{"packed", "table", "splits", "bare"}, place) {
				return
			}
			try(fmt.Sprint(8+c.unlabelled, " images in 2 classes"), b.Coordinator, "check", place, "--model", "none")
			try(`{"name":"Coat","images":4,`, b.Worker, "fit-head", model, place, "--out", out+"head", "--c", "1", "--json")
			try(`"entries":8,"identities":2`, b.Worker, "enroll", model, place, "--gallery", out+"gallery", "--json")
			try(fmt.Sprint("of ", labelled, " images whose identity"), b.Worker, "identify", model, place, "--gallery", out+"gallery")
			try(fmt.Sprint("of ", labelled, " images whose class"), b.Worker, "classify", model, place)
			try(fmt.Sprintf(`"measured":%d`, labelled), b.Worker, "export", model, "--images", place, "--out", out+"model.onnx", "--json")
			if place != "bare" { // whose labels are not those of the test images
				try(`"train":8,"test":2`, b.Worker, "eval", model, "--train", place, "--test", "splits", "--corruptions=false", "--json")
			}
			if place == "packed" || place == "table" { // init takes seconds to time its student
				try("labelled 2 unlabelled images", b.Coordinator, "init", place, out+"job", "--teacher", model, "--start-from", "none", "--minutes", "0.1")
			}
		})
	}
}

func TestPackedDatasetComesBackUnchanged(t *testing.T) {
	root := t.TempDir()
	writeLayouts(t, root)
	for _, place := range []string{"packed", "packed.zip", "packed.tar"} {
		again := t.TempDir()
		says(t, root, "", testcluster.Build(t).Coordinator, "data", "import", place, again, "--shard-size", "3")
		for _, name := range []string{"manifest.json", "originals.json", "reduced.json"} {
			if got := testfile.Read(t, filepath.Join(again, name)); !bytes.Equal(got, testfile.Read(t, filepath.Join(root, "packed", name))) {
				t.Errorf("%s of %s has become %s", name, place, got)
			}
		}
	}
}
