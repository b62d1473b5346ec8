//go:build media

package sidecar_test

import (
	"bytes"
	"errors"
	"image"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

func exiftool(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, "exiftool", args...)
}

// run returns what a script of .ci prints.
func run(t *testing.T, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(scripts, script), args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v", script, args, err)
	}
	return strings.TrimSpace(string(out))
}

func TestExifToolReadsKeywordsAndAllElse(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	for _, name := range []string{"new.jpg", "embedded.jpg", "old.jpg"} {
		testfile.Write(t, at(name), testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 8, 8)), 90))
	}
	exiftool(t, "-overwrite_original", "-Rating=4", "-Subject=Oslo", "-HierarchicalSubject=Places|Oslo", "-TagsList=Places/Oslo", at("embedded.jpg"), at("old.xmp"))
	before := testfile.Read(t, at("old.xmp"))
	if err := os.Link(at("old.xmp"), at("backup.xmp")); err != nil {
		t.Fatal(err)
	}
	const kept = "4\tOslo, <räv> & co\tPlaces|Oslo, <räv> & co\tPlaces/Oslo, <räv> & co\t-"
	for _, c := range [][3]string{{"new.jpg", "new.jpg.xmp", "-\t<räv> & co\t-\t-\t-"}, {"embedded.jpg", "embedded.jpg.xmp", kept}, {"old.jpg", "old.xmp", kept}} {
		if err := errors.Join(tag(at(c[0]), "cat"), tag(at(c[0]), "<räv> & co")); err != nil {
			t.Fatal(err)
		}
		if got := exiftool(t, "-T", "-Rating", "-Subject", "-HierarchicalSubject", "-TagsList", "-Warning", at(c[1])); got != c[2] {
			t.Errorf("%s: %q, want %q", c[1], got, c[2])
		}
	}
	if !bytes.Equal(before, testfile.Read(t, at("backup.xmp"))) {
		t.Error("a hard link of the sidecar has changed")
	}
	exiftool(t, "-Subject=dog", at("old.xmp"))
	if err := tag(at("old.jpg"), "cat"); err == nil || exiftool(t, "-T", "-Subject", at("old.xmp")) != "dog" {
		t.Errorf("a correction was not respected: %v", err)
	}
}

// TestNewSidecarHasWhatThePhotoSays has ExifTool write IPTC and EXIF into each format, and read the sidecars.
func TestNewSidecarHasWhatThePhotoSays(t *testing.T) {
	testvideo.Write(t, filepath.Join(t.TempDir(), "a.avi"), "color=d=0.1") // installs ffmpeg, from within the module
	t.Chdir(t.TempDir())
	noise := image.NewRGBA(image.Rect(0, 0, 700, 600)) // of more than a megabyte, which the metadata may follow
	r := random.New(random.PurposeTest, 1)
	for i := range noise.Pix {
		noise.Pix[i] = uint8(r.IntN(256)) | uint8(255*(i%4/3))
	}
	testfile.Write(t, "noise", testfile.PNG(t, noise))
	testfile.Write(t, "a.png", testfile.PNG(t, image.NewGray(image.Rect(0, 0, 64, 64))))
	testfile.Write(t, "b.jpg", testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 8, 8)), 90))
	testfile.Write(t, "c.jpg", testfile.Read(t, "b.jpg"))
	testvideo.Convert(t, "d.tif", "-i", "noise")
	testvideo.Convert(t, "e.webp", "-i", "noise", "-lossless", "1", "-compression_level", "0")
	for _, args := range [][]string{{"-o", "f.heic"}, {"-A", "-o", "g.avif"}} {
		if said, err := exec.CommandContext(t.Context(), run(t, "heif"), append(args, "a.png")...).CombinedOutput(); err != nil {
			t.Fatalf("heif-enc: %v\n%s", err, said)
		}
	}
	const (
		fromEXIF = "-\tcat\tJürgen\tOn the beach\t© 2020\t3\t-\t-"
		fromBoth = "Sunset\tholiday, Tromsø, cat\tAnn, Bert\tAt <the> beach\t© 2020\t3\tOslo\t-"
	)
	want := map[string]string{
		"a.png": fromBoth, "b.jpg": fromBoth, "d.tif": fromBoth, "e.webp": fromEXIF, "f.heic": fromEXIF, "g.avif": fromEXIF,
		"c.jpg": "Sunset\tholiday, sea, Tromsø, cat\tAnn, Bert\tNewer\t© 2020\t3\tOslo\tSea|holiday, Tromsø, cat",
	}
	photos := slices.Sorted(maps.Keys(want))
	exiftool(t, slices.Concat(
		[]string{"-EXIF:Artist=Jürgen", "-EXIF:ImageDescription=CAMERA", "-EXIF:UserComment=On the beach", "-EXIF:Copyright=© 2020", "-EXIF:Rating=3"}, photos,
		[]string{"-execute", "-IPTC:Keywords=holiday", "-IPTC:Keywords=Tromsø", "-IPTC:By-line=Ann", "-IPTC:By-line=Bert", "-IPTC:Caption-Abstract=At <the> beach"},
		[]string{"-IPTC:ObjectName=Sunset", "-IPTC:City=Oslo"}, photos[:4],
		[]string{"-execute", "-XMP:Description=Newer", "-XMP:Subject=holiday", "-XMP:Subject=sea", "-XMP:HierarchicalSubject=Sea|holiday", "c.jpg"},
		[]string{"-common_args", "-overwrite_original"})...)
	args := strings.Fields("-T -Title -Subject -Creator -Description -Rights -Rating -City -HierarchicalSubject")
	for _, photo := range photos {
		if err := tag(photo, "cat"); err != nil {
			t.Fatal(err)
		}
		args = append(args, photo+".xmp")
	}
	for i, got := range strings.Split(exiftool(t, args...), "\n") {
		if got != want[photos[i]] {
			t.Errorf("%s: %q, want %q", photos[i], got, want[photos[i]])
		}
	}
}
