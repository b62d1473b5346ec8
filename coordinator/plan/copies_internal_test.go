package plan

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// augmented is a photo after one of the eight symmetries of a square, and a little brighter with each.
func augmented(t *testing.T, photo, way int) []byte {
	t.Helper()
	const side = 32
	decoded, err := png.Decode(bytes.NewReader(testscene.View{Scene: photo, Side: side}.PNG(t)))
	if err != nil {
		t.Fatal(err)
	}
	m := image.NewGray(decoded.Bounds())
	for i, v := range decoded.(*image.Gray).Pix {
		x, y := []int{i % side, side - 1 - i%side}[way&1], []int{i / side, side - 1 - i/side}[way>>1&1]
		if way&4 != 0 {
			x, y = y, x
		}
		m.Pix[y*side+x] = uint8(min(255, int(v)+5*way))
	}
	return testfile.PNG(t, m)
}

// TestCopiesInTheUsersSplit: they are counted, but photos that only have the same number in both splits are not.
func TestCopiesInTheUsersSplit(t *testing.T) {
	root := t.TempDir()
	write := func(name string, data []byte) { testfile.Write(t, filepath.Join(root, name+".png"), data) }
	for i := range 12 {
		class := fmt.Sprintf("/%c/", 'a'+i%2)
		write(fmt.Sprint("train", class, i), augmented(t, i, 0))
		write(fmt.Sprint("train", class, i, "_crop"), augmented(t, 20+i, 0))
		write(fmt.Sprint("val", class, i), augmented(t, 40+i, 0))
	}
	write("val/a/turned", augmented(t, 0, 5))
	write(fmt.Sprintf("train/a/x_jpg.rf.%032x", 1), augmented(t, 60, 0))
	write(fmt.Sprintf("val/a/x_jpg.rf.%032x", 2), augmented(t, 61, 0))
	if r := packed(t, Config{Pictures: root}).reviewed(); r.Copies != 2 || r.Leaked != 0 {
		t.Errorf("%+v", r)
	}
}
