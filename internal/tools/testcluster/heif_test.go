//go:build media

package testcluster_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"image"
	"image/color"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/coordinator/studio"
	"pupil/internal/data/dataset"
	"pupil/internal/data/heif"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/location"
)

// turned is an image whose left half is red and whose right half is blue, and whose EXIF data say that it is turned: of a HEIC only its own
// boxes count.
func turned(t *testing.T) []byte {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 192, 128))
	for y := range 128 {
		for x := range 192 {
			m.Set(x, y, color.RGBA{220 - uint8(x/96)*180, 40, 40 + uint8(x/96)*180, 255})
		}
	}
	exif := "Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	return append([]byte("\xff\xd8\xff\xe1\x00"+string(rune(len(exif)+2))+exif), testfile.JPEG(t, m, 95)[2:]...)
}

// TestPhoneImages: a folder of HEIC and AVIF images is imported and classified through Debian's heif-convert, whatever they are called.
func TestPhoneImages(t *testing.T) {
	t.Parallel()
	encoder, root := script(t, "heif"), t.TempDir()
	photos, original := filepath.Join(root, "photos"), filepath.Join(root, "original.jpg")
	testfile.Write(t, original, turned(t))
	for name, ending := range map[string]string{
		"anna/IMG_1.HEIC": ".heic", "anna/-q.heic": ".heic", "bert/IMG 2.avif": ".avif", "bert/3.jpg": ".heic", "bert/4": ".heic",
	} {
		encoded := filepath.Join(root, "encoded"+ending)
		out, err := exec.CommandContext(t.Context(), encoder, "-q", "90", original, "-o", encoded).CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		data := testfile.Read(t, encoded)
		testfile.Write(t, filepath.Join(photos, filepath.FromSlash(name)), data)
	}
	testfile.Write(t, filepath.Join(photos, "bert", "cut.heic"), []byte("\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic"))
	inStudio(t, filepath.Join(photos, "anna", "IMG_1.HEIC"))
	packed := filepath.Join(root, "packed")
	out, messages, code := coordinator(t, root, "data", "import", "photos", packed, "--keep-going")
	if code != 0 || !strings.Contains(out, "5 images of 2 classes") || !strings.Contains(out, "left out: 1 image") ||
		!strings.Contains(messages, "4 HEIC or AVIF images are converted to JPEG by heif-") || !strings.Contains(messages, "cut.heic") {
		t.Fatalf("exit %d\n%s%s", code, out, messages)
	}
	url, err := location.FromPath(packed)
	if err != nil {
		t.Fatal(err)
	}
	b := testbucket.Open(t, url)
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	for i := range d.Count() {
		s, data, err := d.Sample(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		m, err := augment.Decode(data, 3)
		if err != nil || m.Width != 192 || m.Height != 128 {
			t.Fatalf("%s: %+v, %v", s.Name, m, err)
		}
		left, right := m.Pix[(64*192+30)*3:], m.Pix[(64*192+160)*3:]
		if left[0] < 190 || left[2] > 70 || right[0] > 70 || right[2] < 190 {
			t.Errorf("%s: %v on the left and %v on the right, want red and blue", s.Name, left[:3], right[:3])
		}
	}
	folder, _ := untrained(t, "resnet20", 32)
	if lines := strings.Split(strings.TrimSpace(worker(t, "classify", folder, photos, "--broken", "skip")), "\n"); len(lines) < 5 {
		t.Errorf("classified %q", lines)
	}
}

// TestTransparentPhoneImages: the background shows through them as through a PNG. One of too many pixels is not converted.
func TestTransparentPhoneImages(t *testing.T) {
	t.Parallel()
	encoder, root := script(t, "heif"), t.TempDir()
	m := image.NewNRGBA(image.Rect(0, 0, 128, 64))
	for i := range 64 * 64 {
		m.SetNRGBA(i%64, i/64, color.NRGBA{220, 40, 40, 255})
	}
	original := filepath.Join(root, "original.png")
	testfile.Write(t, original, testfile.PNG(t, m))
	for _, name := range []string{"a.heic", "a.avif"} {
		file := filepath.Join(root, name)
		if out, err := exec.CommandContext(t.Context(), encoder, "-q", "90", original, "-o", file).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		data := testfile.Read(t, file)
		converted, err := heif.Convert(t.Context(), append(bytes.Clone(data), "\x00\x00\x00\x0dmpvdvideo"...))
		if err != nil {
			t.Fatal(err)
		}
		got, err := augment.DecodeOver(converted, 3, [3]uint8{0, 200, 0})
		if err != nil {
			t.Fatal(err)
		}
		if left, right := got.Pix[(32*128+20)*3:][:3], got.Pix[(32*128+100)*3:][:3]; left[0] < 190 || left[1] > 70 || right[0] > 5 || right[1] < 195 {
			t.Errorf("%s: %v on the left and %v on the right, want red and the green background", name, left, right)
		}
		copy(data[bytes.Index(data, []byte("ispe"))+8:], "\x00\x00\x80\x00\x00\x00\x80\x00")
		if _, err := heif.Convert(t.Context(), data); !errors.Is(err, augment.ErrTooLarge) {
			t.Errorf("%s of 32768 x 32768 pixels: %v", name, err)
		}
	}
}

// inStudio brings an image into the studio twice: it is there once, as JPEG.
func inStudio(t *testing.T, file string) {
	t.Helper()
	p, err := studio.OpenProject(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	data := testfile.Read(t, file)
	planned, err := studio.Plan([]string{"anna/IMG_1.HEIC"}, "")
	if err != nil || planned[0].Refused != "" {
		t.Fatalf("planned %+v, %v", planned, err)
	}
	u := studio.Upload{Planned: planned[0], Size: int64(len(data)), Mark: fmt.Sprintf("%x", sha256.Sum256(append(data, data...)))}
	u.Class = "anna"
	for _, fate := range []studio.Fate{"added", "known"} {
		a, err := p.Receive(u, 0, bytes.NewReader(data))
		if err != nil || !a.Done || a.Fate != fate || a.Name != "IMG_1.HEIC.jpg" {
			t.Errorf("arrived %+v, %v", a, err)
		}
	}
	kept, err := os.ReadFile(filepath.Join(p.Folder, "pictures", "anna", "IMG_1.HEIC.jpg"))
	if err != nil || !bytes.HasPrefix(kept, []byte("\xff\xd8\xff")) {
		t.Errorf("it begins with % x, %v", kept[:min(len(kept), 4)], err)
	}
}
