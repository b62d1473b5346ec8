package annotation_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
)

// paint draws rows such as 0011/0122, with a square of some side for each digit.
func paint[M draw.Image](blank func(image.Rectangle) M, rows string, side int, colours ...color.Color) M {
	lines := strings.Split(rows, "/")
	m := blank(image.Rect(0, 0, side*len(lines[0]), side*len(lines)))
	for y := range m.Bounds().Dy() {
		for x := range m.Bounds().Dx() {
			m.Set(x, y, colours[lines[y/side][x/side]-'0'])
		}
	}
	return m
}

// grey is a mask whose digits stand for some levels, by default for themselves.
func grey(t *testing.T, rows string, levels ...uint8) string {
	var colours []color.Color
	for _, level := range append(levels, 0, 1, 2, 3) {
		colours = append(colours, color.Gray{level})
	}
	return string(testfile.PNG(t, paint(image.NewGray, rows, 1, colours...)))
}

func coloured(t *testing.T, rows string, colours ...color.Color) string {
	return string(testfile.PNG(t, paint(image.NewNRGBA, rows, 1, colours...)))
}

func paletted(t *testing.T, rows string, colours ...color.Color) string {
	return string(testfile.PNG(t, paint(func(r image.Rectangle) *image.Paletted { return image.NewPaletted(r, colours) }, rows, 1, colours...)))
}

func lossy(t *testing.T, m image.Image) string {
	var file bytes.Buffer
	if err := jpeg.Encode(&file, m, &jpeg.Options{Quality: 80}); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// rotated gives a JPEG an EXIF orientation.
func rotated(file string, orientation byte) string {
	return file[:2] + "\xff\xe1\x00\x22Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00" + string(orientation) + "\x00\x00\x00\x00\x00\x00" + file[2:]
}

var (
	black, white = color.NRGBA{0, 0, 0, 255}, color.NRGBA{255, 255, 255, 255}
	red, green   = color.NRGBA{255, 0, 0, 255}, color.NRGBA{0, 176, 0, 255}
	clearPixel   = color.NRGBA{}
)

func TestMasks(t *testing.T) {
	const (
		rows     = "0012/0112"
		names    = "sky\nleaf\nlesion\n"
		labelmap = "# label:color_rgb:parts:actions\nsky:0,0,0::\nleaf:0,176,0::\nlesion:255,0,0::\n"
		named    = "masks sky,leaf,lesion; 1.png "
		binary   = "masks background,object; 1.png 0011/0111"
	)
	p := photo(t, 4, 2)
	one := func(mask, list, want, says string) example {
		f := files{"images/1.png": p, "masks/1.png": mask}
		if list != "" {
			f["classes.txt"] = list
		}
		return example{f, asMasks, want, says}
	}
	blurred := paint(image.NewGray, "0011/0111", 21, black, white)
	for x := range 42 {
		blurred.Pix[20*blurred.Stride+x+21] = uint8(6 * x)
	}
	check(t, map[string]example{
		"indices":              one(grey(t, rows), names, named+rows, "as indices"),
		"indices without list": one(grey(t, rows, 0, 3, 7), "", "masks 0,3,7; 1.png "+rows, "no names"),
		"numbered list":        one(grey(t, rows, 0, 3, 7), "0 sky\n3 leaf\n7 lesion", named+rows, ""),
		"list from 1":          one(grey(t, rows), "1 leaf\n2 lesion", "masks background,leaf,lesion; 1.png "+rows, ""),
		"255":                  one(grey(t, "0132/0112", 0, 1, 2, 255), names, named+"01?2/0112", ""),
		"void":                 one(grey(t, rows), "void\nleaf\nlesion", "masks leaf,lesion; 1.png ??01/?001", ""),
		"a value too many":     one(grey(t, rows), "leaf\nlesion", "error", "masks/1.png has the value 2"),
		"a gap in the list":    one(grey(t, rows), "sky\n\nlesion", "error", "line 2 is empty"),
		"0 and 255":            one(grey(t, "0011/0111", 0, 255), "", binary, ""),
		"0 and 255, one name":  one(grey(t, "0011/0111", 0, 255), "crack", "masks background,crack; 1.png 0011/0111", ""),
		"grey levels":          one(grey(t, rows, 0, 127, 255), names, named+rows, "grey levels 0 127 255"),
		"16 bits":              one(string(testfile.PNG(t, paint(image.NewGray16, rows, 1, color.Gray16{0}, color.Gray16{1}, color.Gray16{2}))), names, named+rows, ""),
		"16 bits, binary":      one(string(testfile.PNG(t, paint(image.NewGray16, "0011/0111", 1, black, white))), "", binary, ""),
		"palette":              one(paletted(t, rows, red, black, green), names, named+rows, ""),
		"palette of greys":     one(paletted(t, "1100/1000", white, black), "", binary, ""),
		"palette, reordered":   one(paletted(t, "1120/1220", red, black, green), labelmap, named+rows, ""),
		"colours":              one(coloured(t, rows, black, green, red), labelmap, named+rows, "in colours"),
		"CamVid's list":        one(coloured(t, rows, black, green, red), "0 0 0\tsky\n0 176 0\tleaf\n255 0 0\tlesion", named+rows, ""),
		"unlisted colour":      one(coloured(t, rows, black, green, white), labelmap, named+"001?/011?", "#ffffff in"),
		"colours without list": one(coloured(t, rows, black, green, red), "", "masks background,colour-00b000,colour-ff0000; 1.png "+rows, "labelmap.txt"),
		"colours and names":    one(coloured(t, rows, black, green, red), names, "error", "which is which"),
		"strokes":              one(coloured(t, rows, clearPixel, green, red), labelmap, named+"??12/?112", "transparent"),
		"cut-out":              one(coloured(t, "0011/0111", clearPixel, white), "", binary, ""),
		"anti-aliased":         one(string(testfile.PNG(t, blurred)), "", binary, "blurred edges"),
		"JPEG":                 one(lossy(t, paint(image.NewGray, "0011/0111", 21, black, white)), "", binary, "blurred edges"),
		"JPEG in colours":      one(lossy(t, paint(image.NewRGBA, rows, 21, black, green, red)), labelmap, named+rows, "blurred edges"),
		"JPEG of indices":      one(lossy(t, paint(image.NewGray, rows, 21, black, color.Gray{1}, color.Gray{2})), names, "error", "export the masks again as PNG"),
		"photograph":           one(photo(t, 80, 40), "", "error", "too many colours"),
		"cut short":            one(grey(t, rows)[:50], "", "error", "masks/1.png"),
		"smaller":              one(grey(t, "01"), names, named+"01", "stretched"),
		"another ratio":        one(grey(t, "01/01/01"), names, "error", "is for 2 x 3 pixels, but the image has 4 x 2"),
		"palettes that differ": {
			files: files{"1.png": p, "1_mask.png": paletted(t, "0011/0111", black, red), "2.png": p, "2_mask.png": paletted(t, "0011/0111", black, green)},
			want:  "masks background,colour-00b000,colour-ff0000; 1.png 0022/0222; 2.png 0011/0111",
		},
		"one of several is bad": {
			files: files{"1.png": p, "1_mask.png": grey(t, "0011/0111"), "2.png": p, "2_mask.png": grey(t, "0/1")}, want: binary, says: "2_mask.png is for 1 x 2",
		},
	})
}

// TestOrientations draws labels on the stored pixels of a rotated image, and expects them where the decoder puts these pixels.
func TestOrientations(t *testing.T) {
	const rows, side = "1000/0000", 16
	for orientation := byte(5); orientation <= 8; orientation++ {
		file := rotated(lossy(t, paint(image.NewGray, rows, side, black, white)), orientation)
		seen, err := augment.Decode([]byte(file), 1)
		if err != nil {
			t.Fatal(err)
		}
		var mask, box string
		for y := range 4 {
			for x := range 2 {
				bright := seen.Pix[(y*side+side/2)*seen.Width+x*side+side/2] / 128
				if mask += fmt.Sprint(bright); bright == 1 {
					box = fmt.Sprint("a", target.Rect{float64(50 * x), float64(25 * y), float64(50*x + 50), float64(25*y + 25)})
				}
			}
			mask += "/"
		}
		mask = strings.TrimSuffix(mask, "/")
		check(t, map[string]example{
			"stored mask":  {files{"1.jpg": file, "1_mask.png": grey(t, rows)}, source.Options{}, "masks background,object; 1.jpg " + mask, "turned with it"},
			"upright mask": {files{"1.jpg": file, "1_mask.png": grey(t, mask)}, source.Options{}, "masks background,object; 1.jpg " + mask, ""},
			"stored box":   {files{"1.jpg": file, "1.xml": voc(64, 32, "a", 1, 1, 16, 16, 0)}, source.Options{}, "boxes a; 1.jpg " + box, "turned with it"},
			"YOLO":         {files{"1.jpg": file, "1.txt": left}, source.Options{}, "boxes 0; 1.jpg 0[0 0 50 100]", "upright image"},
		})
	}
}
