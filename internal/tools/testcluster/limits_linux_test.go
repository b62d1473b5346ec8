//go:build layouts

package testcluster_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"image"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// capped runs a command of either program in a folder, with 300 MB for its heap besides the 100 that Go's runtime maps and hardly touches.
// The stacks that the C library gives to threads count too, so they are kept small.
func capped(t *testing.T, folder string, stdin io.Reader, command string) (output string, code int) {
	t.Helper()
	args, program := strings.Fields(command), testcluster.Build(t).Worker
	if args[0] == "init" || args[0] == "data" {
		program = testcluster.Build(t).Coordinator
	}
	for i, arg := range args {
		switch arg {
		case "MODEL":
			args[i] = filepath.Join(folder, "model")
		case "OUT":
			args[i] = filepath.Join(t.TempDir(), "out")
		}
	}
	cmd := exec.CommandContext(testlimit.For(t, command), "sh", append([]string{"-c", `ulimit -s 256 && ulimit -d 400000 && exec "$@"`, "sh", program}, args...)...)
	cmd.Dir, cmd.Stdin, cmd.Env = folder, stdin, append(os.Environ(), "GOMAXPROCS=2")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// sparse makes a file that begins with head, and has zeros that take no room up to its size.
func sparse(t *testing.T, name string, head []byte, size int64) {
	t.Helper()
	testfile.Write(t, name, head)
	if err := os.Truncate(name, size); err != nil {
		t.Fatal(err)
	}
}

// claiming is a zip archive whose files are said to have a size. They begin with 2 MB of zeros.
func claiming(t *testing.T, size uint64, padding int, names ...string) []byte {
	t.Helper()
	zeros := testfile.Gzip(t, make([]byte, 2<<20))
	zeros = zeros[10 : len(zeros)-8] // without gzip's header and sums
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, name := range names {
		content := append(zeros, make([]byte, padding)...)
		f, err := w.CreateRaw(&zip.FileHeader{Name: name, Method: zip.Deflate, CompressedSize64: uint64(len(content)), UncompressedSize64: size})
		if err == nil {
			_, err = f.Write(content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// tarHeader is what stands before a file in a tar file.
func tarHeader(t *testing.T, name string, size int64) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := tar.NewWriter(&b).WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o644}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// repeated is a stream of one byte without end.
type repeated byte

func (r repeated) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(r)
	}
	return len(p), nil
}

// oversized fills a folder with inputs beyond the limits, and a student to give them to.
func oversized(t *testing.T) (root string) {
	root = t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	student, _ := untrained(t, "resnet20", 32)
	testfile.Copy(t, at("model"), student)
	png := testfile.PNG(t, image.NewGray(image.Rect(0, 0, 32, 32)))
	for _, name := range []string{"flat/1.png", "flat/2.png", "found/1.png"} {
		testfile.Write(t, at(name), png)
	}
	const tiff = "II*\x00\x08\x00\x20\x00" // whose tags come after 2 MB
	tags := "\x04\x00" + "\x00\x01\x03\x00\x01\x00\x00\x00\x30\x75\x00\x00" + "\x01\x01\x03\x00\x01\x00\x00\x00\x30\x75\x00\x00" +
		"\x02\x01\x03\x00\x01\x00\x00\x00\x08\x00\x00\x00" + "\x06\x01\x03\x00\x01\x00\x00\x00\x01\x00\x00\x00"
	for _, class := range []string{"a", "b"} {
		sparse(t, at("huge/"+class+"/1.png"), png, 3<<30)
		sparse(t, at("zeros/"+class+"/1.jpg"), nil, 250<<20)
		sparse(t, at("wide/"+class+"/1.ppm"), []byte("P6 12000 12000 255\n"), 432_000_000)
		sparse(t, at("scan/"+class+"/1.tif"), []byte(tiff+strings.Repeat("\x00", 2<<20)+tags), 500<<20)
	}
	var bomb []string
	for i := range 20 {
		bomb = append(bomb, fmt.Sprintf("%c/%d.png", 'a'+i%2, i))
	}
	deep := strings.Repeat("a/", 30_000) + "1.png"
	zeros := bytes.Repeat(testfile.Gzip(t, make([]byte, 4<<20)), 768) // members of gzip follow each other
	behind := func(head []byte) []byte { return append(testfile.Gzip(t, head), zeros...) }
	entries := []byte("II*\x00\x08\x00\x00\x00\xff\xff") // each tag has all of the file as its values
	for tag := range 0xffff {
		entries = append(binary.LittleEndian.AppendUint16(entries, uint16(tag)), "\x01\x00\x00\x00\x0b\x00\x00\x00\x00\x00"...)
	}
	for name, data := range map[string][]byte{
		"huge.zip": claiming(t, 3<<30, 0, "a/1.png", "b/1.png"), "many.zip": claiming(t, 200<<20, 0, bomb...),
		"zeros.zip": claiming(t, 250<<20, 1<<20, "a/1.png", "b/1.png"), "tar.zip": claiming(t, 3<<30, 0, "a.tar"),
		"deep.zip": claiming(t, 2<<20, 0, deep), "deep.tar": tarHeader(t, deep, 0),
		"zeros.tgz": behind(tarHeader(t, "a/1.bin", 3<<30)), "nested.tgz": behind(append(tarHeader(t, "a.tar", 3<<30), tarHeader(t, "1.png", 2<<30)...)),
		"images-idx3.gz": behind([]byte("\x00\x00\x08\x03\x00\x3d\x09\x00\x00\x00\x00\x1c\x00\x00\x00\x1c")), "train.bin": zeros,
		"tiny.csv": []byte("label,pixel0\n" + strings.Repeat("0,0\n", 250_000)), "pixels.csv": []byte("label,pixel0\n" + strings.Repeat("0,", 3<<20)),
		"lines.txt": bytes.Repeat([]byte("a\n"), 6_000_000), "quote.csv": []byte("a,b\n\"" + strings.Repeat("a,b\n", 2<<20)),
		"cells.tsv": []byte(strings.Repeat(strings.Repeat("\t", 1<<19)+"\n", 100)), "header.csv": bytes.Repeat([]byte("name,"), 100_000),
		"tags/a/1.tif": entries, "names/test_batch.bin": make([]byte, 3073),
	} {
		testfile.Write(t, at(name), data)
	}
	sparse(t, at("huge.tar"), tarHeader(t, "a/1.png", 3<<30), 3<<30+3*512)
	sparse(t, at("row.csv"), bytes.Repeat([]byte("a,"), 1<<20), 100<<20)
	for _, name := range []string{"huge.csv", "found/labels.csv", "names/batches.meta.txt", "test.bin"} {
		sparse(t, at(name), []byte("1.png,a\n"), 3<<30)
	}
	return root
}

// TestTooLarge: what is beyond a limit is refused in a few lines that say so, under a cap on memory.
func TestTooLarge(t *testing.T) {
	const (
		image, grown, path = "the limit for an image is", "implausible for images", "the limit is 4096"
		importing, table   = "data import %s OUT", "data import flat OUT --labels %s"
		classifying        = "classify MODEL %s"
	)
	root := oversized(t)
	all := []string{importing, classifying, "init %s OUT", "extract MODEL %s --out features.csv", "fit-head MODEL %s", "enroll MODEL %s --gallery OUT"}
	for _, tt := range []struct {
		commands []string
		inputs   map[string]string // and what is said of them
	}{
		{all, map[string]string{"huge": image, "huge.zip": image, "many.zip": grown, "deep.zip": path, "zeros": "unknown format"}},
		{all[:2], map[string]string{
			"zeros.zip": "unknown format", "tar.zip": grown, "huge.tar": image, "deep.tar": path, "zeros.tgz": grown, "nested.tgz": grown, "tags": "TIFF",
		}},
		{all[:1], map[string]string{
			"wide": "12000 x 12000 pixels", "scan": "30000 x 30000 pixels", "images-idx3.gz": grown, "train.bin": grown,
			"test.bin": "the limit for a CIFAR batch is 512", "names": "the limit for a list of names is 4", "tiny.csv": "more than 200000 images",
			"pixels.csv": "a row has more than 4 MB",
		}},
		{[]string{table}, map[string]string{
			"huge.csv": "the limit for a table of labels is 128", "row.csv": "line 1 has more than 1 MB", "quote.csv": "line 2 has more than 1 MB",
			"lines.txt": "5 million lines", "cells.tsv": "50 million cells", "header.csv": "names none of the images",
		}},
	} {
		for _, form := range tt.commands {
			for input, want := range tt.inputs {
				command := fmt.Sprintf(form, input)
				if out, code := capped(t, root, nil, command); code < 1 || !strings.Contains(out, want) || strings.Count(out, "\n") > 5 || len(out) > 800 {
					t.Errorf("%s: exit %d with %d bytes, want %q:\n%.800s", command, code, len(out), want, out)
				}
			}
		}
	}
	for command, want := range map[string]string{
		"classify MODEL -":                           image,
		"classify MODEL flat huge.zip --broken skip": "2 images left out",
		"data import found OUT":                      "labels.csv is not read as a table of classes",
	} {
		endless := io.MultiReader(strings.NewReader("P6 9000 9000 255\n"), repeated(7))
		if out, _ := capped(t, root, endless, command); !strings.Contains(out, want) {
			t.Errorf("%s: want %q:\n%.800s", command, want, out)
		}
	}
}

// TestLarge: ten times the usual size is read under the same cap: an image of 40 MB, and a table of 500,000 rows.
func TestLarge(t *testing.T) {
	root := t.TempDir()
	sparse(t, filepath.Join(root, "photos", "1.ppm"), []byte("P6 64 64 255\n"), 40<<20)
	var table bytes.Buffer
	for i := range 500_000 {
		fmt.Fprintf(&table, "somewhere/else/%d.ppm,class %d\n", i, i%10)
	}
	testfile.Write(t, filepath.Join(root, "table.csv"), table.Bytes())
	if out, code := capped(t, root, nil, "data import photos OUT --labels table.csv"); code != 0 || !strings.Contains(out, "1 image of 1 class") {
		t.Errorf("exit %d:\n%.800s", code, out)
	}
}
