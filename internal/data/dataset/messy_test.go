package dataset_test

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/color"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
)

// fixture is an image of package augment's tests.
func fixture(t *testing.T, name string) []byte {
	t.Helper()
	return testfile.Read(t, filepath.Join("../../../augment/testdata", name))
}

// sized is a PNG that says its size and has no pixels.
func sized(width, height uint32) []byte {
	chunk := []byte("IHDR")
	chunk = binary.BigEndian.AppendUint32(chunk, width)
	chunk = binary.BigEndian.AppendUint32(chunk, height)
	chunk = append(chunk, 8, 2, 0, 0, 0)
	b := append([]byte("\x89PNG\r\n\x1a\n\x00\x00\x00\x0d"), chunk...)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(chunk))
}

// TestMessyFolder imports what people really have: good images of every kind that must come in, and bad ones that must be
// reported, each with its reason, and cost nothing else.
func TestMessyFolder(t *testing.T) {
	root := t.TempDir()
	photo := testfile.Photograph(t)
	good := map[string][]byte{
		"cats/plain.jpg": photo, "cats/UPPER.JPG": photo, "cats/deep/er/still.jpeg": photo, "cats/wrong-ending.png": photo,
		"cats/two.dots.v1.jpg": photo, "cats/spaces & (signs) #1 100%.jpg": photo, "cats/кошка 猫 🐈.jpg": photo, "cats/Katze\u0308.jpg": photo,
		"dogs/alpha.png": fixture(t, "transparent.png"), "dogs/cmyk.jpg": fixture(t, "cmyk.jpg"), "dogs/ycck.jpg": fixture(t, "ycck.jpg"),
		"dogs/exif.jpg": fixture(t, "orientation-6.jpg"), "dogs/progressive.jpg": fixture(t, "progressive.jpg"),
		"dogs/palette.bmp": fixture(t, "palette.bmp"), "dogs/lzw.tiff": fixture(t, "lzw.tiff"), "dogs/deflate.TIF": fixture(t, "deflate.tiff"),
		"dogs/lossy.webp": fixture(t, "lossy.webp"), "dogs/anim.gif": fixture(t, "transparent.gif"), "dogs/16.pgm": []byte("P5 2 1 65535 \x00\x01\xff\xff"),
		"dogs/plain.PPM": []byte("P3 1 1 255 1 2 3"), "dogs/grey-alpha.png": fixture(t, "grey-alpha.png"),
	}
	bad := map[string]struct {
		data []byte
		want string
	}{
		"cats/empty.jpg":       {nil, "the file is empty"},
		"cats/truncated.jpg":   {photo[:len(photo)/2], "decode JPEG image"},
		"cats/no-image.jpeg":   {[]byte("<html>404</html>"), "unknown format"},
		"dogs/huge.png":        {sized(100_000, 100_000), "too large"},
		"dogs/bomb.png":        {sized(8000, 8000), "cannot hold"},
		"dogs/no-pixels.gif":   {[]byte("GIF89a"), "decode GIF image"},
		"dogs/back\\slash.png": {photo, "invalid key"},
		"dogs/control\x01.png": {photo, "invalid key"},
	}
	for name, data := range good {
		testfile.Write(t, filepath.Join(root, name), data)
	}
	for name, b := range bad {
		testfile.Write(t, filepath.Join(root, name), b.data)
	}
	for _, ignored := range []string{
		"cats/notes.txt", "cats/.hidden.jpg", ".git/x.jpg", "cats/.ipynb_checkpoints/x.jpg", "Thumbs.db", "cats/._plain.jpg",
	} {
		testfile.Write(t, filepath.Join(root, ignored), []byte("x"))
	}
	for link, target := range map[string]string{
		"cats/link.jpg": "plain.jpg", "dogs/more": "../elsewhere", "cats/loop": "..", "cats/self.jpg": "self.jpg", "dogs/nowhere.png": "missing.png",
	} {
		if err := os.Symlink(target, filepath.Join(root, link)); err != nil {
			t.Fatal(err)
		}
	}
	good["cats/link.jpg"] = photo
	testfile.Write(t, filepath.Join(root, "dogs/latin-1-\xff.png"), photo)
	good["dogs/latin-1-\ufffdFF.png"] = photo
	testfile.Write(t, filepath.Join(root, "elsewhere", "x.jpg"), photo)
	good["elsewhere/x.jpg"], good["dogs/more/x.jpg"] = photo, photo
	for name, want := range map[string]string{
		"cats/loop": "points back", "cats/self.jpg": "symbolic links", "dogs/nowhere.png": "no such file", "dogs/fifo.png": "not a regular file",
	} {
		bad[name] = struct {
			data []byte
			want string
		}{nil, want}
	}
	if err := syscall.Mkfifo(filepath.Join(root, "dogs/fifo.png"), 0o644); err != nil {
		t.Fatal(err)
	}

	s, err := intake.OpenSource(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := dataset.Import(t.Context(), mem.New(), s, dataset.ImportOptions{}); err == nil {
		t.Error("without KeepGoing there was no error")
	}
	b := mem.New()
	m, refused, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{KeepGoing: true, ShardSize: 4, Workers: 3})
	if err != nil {
		t.Fatal(err)
	}
	got := names(t, b)
	if m.Count != len(good) || len(got) != len(good) {
		t.Errorf("%d images, want %d: %q", m.Count, len(good), got)
	}
	for i, name := range got {
		_, data, err := openDataset(t, b).Sample(t.Context(), i)
		if want, ok := good[name]; err != nil || !ok || !bytes.Equal(data, want) {
			t.Errorf("%q: %d bytes, %v", name, len(data), err)
		}
		if _, err := augment.Decode(data, 3); err != nil { // as training does
			t.Errorf("%q: %v", name, err)
		}
	}
	if len(refused) != len(bad) {
		t.Errorf("%d images were refused, want %d: %v", len(refused), len(bad), refused)
	}
	for _, r := range refused {
		rel, err := filepath.Rel(root, r.Origin)
		if b, ok := bad[rel]; err != nil || !ok || !strings.Contains(r.Reason, b.want) {
			t.Errorf("%q was refused: %s; want %q", r.Origin, r.Reason, b.want)
		}
	}
	again := mem.New()
	if _, _, err := dataset.Import(t.Context(), again, s, dataset.ImportOptions{KeepGoing: true, ShardSize: 4, Workers: 1}); err != nil ||
		!reflect.DeepEqual(content(t, b), content(t, again)) {
		t.Errorf("another number of workers gives other bytes (%v)", err)
	}
}

func TestBrokenImagesAreTold(t *testing.T) {
	root := t.TempDir()
	m := image.NewNRGBA(image.Rect(0, 0, 100, 60))
	for i := range m.Pix {
		m.Pix[i] = uint8(i * i)
	}
	m.Set(0, 0, color.White)
	testfile.Write(t, filepath.Join(root, "a.png"), testfile.PNG(t, m))
	testfile.Write(t, filepath.Join(root, "b.png"), grey(t, 3, 3))
	b := mem.New()
	if _, err := importFolder(t.Context(), b, root, dataset.ImportOptions{}); err != nil {
		t.Fatal(err)
	}
	// A dataset that another program packed: hashes are right, and an image is cut.
	objects := content(t, b)
	d := openDataset(t, b)
	s, _, err := d.Sample(t.Context(), 0)
	if err != nil || s.Name != "a.png" {
		t.Fatal(s, err)
	}
	tar := bytes.Clone(objects["shard-00000.tar"])
	copy(tar[512+60:], make([]byte, 200))
	old, sum := d.Manifest().Shards[0].SHA256, digestOf(tar)
	testbucket.Write(t, b, "shard-00000.tar", tar)
	testbucket.Write(t, b, "manifest.json", bytes.Replace(objects["manifest.json"], []byte(old), []byte(sum), 1))
	for decode, want := range map[bool]int{true: 1, false: 0} {
		summary, err := openDataset(t, b).Inspect(t.Context(), dataset.InspectOptions{Decode: decode})
		if err != nil || len(summary.Broken) != want || summary.Count != 2 || len(summary.Damaged) != 0 {
			t.Errorf("decode %t: %+v, %v", decode, summary, err)
		}
		if want > 0 && !strings.Contains(summary.Broken[0].Error(), "a.png") {
			t.Errorf("%v does not name the image", summary.Broken[0])
		}
	}
}
