package command

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
	"pupil/internal/data/labelfile"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// predictSays runs predict, and wants a pattern in its output or its messages.
func predictSays(t *testing.T, pattern string, args ...string) {
	t.Helper()
	out, messages, err := perform(predictCommand(), nil, args...)
	if err != nil || !regexp.MustCompile(pattern).MatchString(out+messages) {
		t.Errorf("predict %q: %v; want %s in\n%s%s", args, err, pattern, out, messages)
	}
}

func TestSortEveryTask(t *testing.T) {
	tagger, _ := headFor(t, "tags")
	measurer, _ := headFor(t, "number")
	for model, want := range map[string]string{
		teacher: `^[^_]`, tagger: `^high$`, measurer: `^\d+ to \d000$`, testdense.Folder(t, "masks"): `^[^_]`, testdense.Folder(t, "boxes"): `.`,
	} {
		card := album(t, map[string][]byte{"a.png": square(t, 2)})
		line, _, err := perform(predictCommand(), nil, model, card, "--sort", t.TempDir(), "--xmp", "--json", "--min-confidence", "0")
		succeeds(t, err)
		var record struct{ Sorted []string }
		testfile.JSON(t, []byte(line), &record)
		file := record.Sorted[0]
		keywords, err := labelfile.Keywords(testfile.Read(t, file+".xmp"))
		folder := filepath.Base(filepath.Dir(file))
		if err != nil || !regexp.MustCompile(want).MatchString(folder) || !slices.Contains(keywords, folder) || len(testdisk.Files(card)) != 1 {
			t.Errorf("%s has the keywords %q, %v; want %s, and nothing new on the card", file, keywords, err, want)
		}
	}
}

func TestSortInsideTheInput(t *testing.T) {
	card := album(t, map[string][]byte{"1/a.png": square(t, 1), "1/a.nef": nil, "2/a.png": square(t, 9), "2/b.nef": nil})
	sorted := filepath.Join(card, "sorted")
	predictSays(t, `(?s)unsure,sorted\n.*,true,\S+_unsure/.*a-2.png\n.* 1 \.nef.*2 copied`, teacher, card, "--sort", sorted, "--min-confidence", "1", "--csv", "-")
	predictSays(t, `(?s)2 images already in.*2 left under an earlier answer`, teacher, card, "--sort", sorted, "--threshold", "1")
	predictSays(t, `(?s)_none-of-these/a.png.*2 moved to.*removed 2 originals`, teacher, card, "--sort", sorted, "--threshold", "1", "--resort", "--move")
	testfile.Write(t, filepath.Join(sorted, "Bag", "c.png"), square(t, 3))
	predictSays(t, `2 images without a label`, teacher, sorted, "--assume", "checked")
	predictSays(t, `3 images already in`, teacher, card, "--sort", sorted, "--move")
	if files := testdisk.Files(card); len(files) != 6 || files[0] != "2/b.nef" {
		t.Error(files)
	}
}

func TestCameraFoldersAreNoClasses(t *testing.T) {
	card := album(t, map[string][]byte{"DCIM/100/a.png": square(t, 1), "DCIM/101/a.png": square(t, 9)})
	predictSays(t, `^(.*a.png\t.*\n){2}found: `, teacher, card, "--sort", t.TempDir(), "--min-confidence", "0")
}

func TestSortRefusals(t *testing.T) {
	card, sorted := album(t, map[string][]byte{"a.png": square(t, 1)}), filepath.Join(t.TempDir(), "sorted")
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	succeeds(t, w.AddFS(os.DirFS(card)))
	succeeds(t, w.Close())
	for want, args := range map[string][]string{
		"standard input is not": {"-"}, "a.zip/a.png is not": {album(t, map[string][]byte{"a.zip": packed.Bytes()}) + "/a.zip"}, "unpack": {test},
		"contains the images": {"--sort", card}, "local folder": {"--sort", "--xmp"}, "either": {"--copy", "--move"},
		"below 1": {"--min-precision", "99"}, "not measured": {"--min-precision", "0.9"},
	} {
		_, _, err := perform(predictCommand(), nil, append([]string{teacher, card, "--sort", sorted}, args...)...)
		if failsWith(t, err, want); inference.IsFolder(sorted) {
			t.Fatalf("%q has made the folder", args)
		}
	}
	defer disk.Inject(card, func(string, string) error { return syscall.EROFS })()
	_, _, err := perform(predictCommand(), nil, teacher, card, "--xmp")
	failsWith(t, err, "add --sort")
	_, _, err = perform(predictCommand(), nil, teacher, card, "--xmp", "--sort", sorted, "--move")
	failsWith(t, err, "everything is sorted")
}

func TestKeywordsInPlace(t *testing.T) {
	tagger, _ := headFor(t, "tags")
	card := album(t, map[string][]byte{"a.png": square(t, 1), "a.xmp": []byte("<torn"), "b.png": square(t, 2)})
	_, messages, err := perform(predictCommand(), nil, tagger, card, "--xmp")
	failsWith(t, err, "1 file got no keywords")
	if !strings.Contains(messages, "a.xmp is left as it is") || string(testfile.Read(t, card+"/a.xmp")) != "<torn" {
		t.Error(messages)
	}
	succeeds(t, os.Remove(card+"/a.xmp"))
	testfile.Write(t, card+"/b.png", append(square(t, 2), 0)) // which the head has not learned
	predictSays(t, "1 image with predicted labels", tagger, card)
}
