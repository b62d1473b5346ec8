package command

import (
	"bytes"
	"image"
	"image/draw"
	"image/jpeg"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

func explanations(t *testing.T, args ...string) (all []*explained) {
	t.Helper()
	lines, _, err := perform(classifyCommand(), nil, append(args, "--json")...)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(lines) {
		var c classified
		testfile.JSON(t, []byte(line), &c)
		all = append(all, c.Explanation)
	}
	return all
}

// A photograph that is stored on its side is explained upright, and what is cut off is drawn dark.
func TestExplainUpright(t *testing.T) {
	photo := func(width, height int, bright image.Rectangle, exif string) []byte {
		img := image.NewGray(image.Rect(0, 0, width, height))
		draw.Draw(img, bright, image.White, image.Point{}, draw.Src)
		return slices.Insert(testfile.JPEG(t, img, 75), 2, []byte(exif)...)
	}
	const turnRight = "\xff\xe1\x00\x22Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	all := explanations(t, teacher, "--explain", t.TempDir(), album(t, map[string][]byte{
		"1.jpg": photo(64, 32, image.Rect(0, 0, 32, 16), ""), "2.jpg": photo(32, 64, image.Rect(0, 32, 16, 64), turnRight),
	}))
	if x := all[0]; !reflect.DeepEqual(x.Explanation, all[1].Explanation) || x.Box != [4]float64{0.25, 0, 0.75, 1} || len(x.Heat) != x.Rows*x.Columns || slices.Max(x.Heat) != 1 {
		t.Errorf("%+v, and on its side %+v", x.Explanation, all[1].Explanation)
	}
	drawn, err := jpeg.Decode(bytes.NewReader(read(t, all[1].File)))
	if err != nil || drawn.Bounds().Size() != image.Pt(480, 240) {
		t.Fatal(drawn.Bounds(), err)
	}
	outside, _, _, _ := drawn.At(60, 60).RGBA()
	inside, _, _, _ := drawn.At(180, 60).RGBA()
	if outside>>8 < 60 || outside>>8 > 90 || inside>>8 < 240 {
		t.Errorf("white has a red of %d outside the box, and %d inside", outside>>8, inside>>8)
	}
}

func TestExplainNamesFiles(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "new")
	images := album(t, map[string][]byte{"a/X.png": square(t, 1), "b/x.png": square(t, 9), "c/x.2.png": square(t, 9), "d/" + strings.Repeat("é", 125) + ".png": square(t, 4)})
	for i, x := range explanations(t, teacher, images, "--explain", folder) {
		if want := []string{"X", "x.2", "x_2", strings.Repeat("é", 50)}[i] + ".heat.jpg"; x.File != filepath.Join(folder, want) || len(read(t, x.File)) == 0 {
			t.Errorf("%s, want %s", x.File, want)
		}
	}
	if x := explanations(t, teacher, images)[0]; x != nil {
		t.Errorf("unasked: %+v", x)
	}
	if err := fails(classifyCommand(), testmodel.Folder(t, "vit_small_patch16_224"), images, "--explain", folder); err == nil || !strings.Contains(err.Error(), "heat maps are not available") {
		t.Errorf("a transformer: %v", err)
	}
}
