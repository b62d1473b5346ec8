package face_test

import (
	"errors"
	"math"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"

	"pupil/augment"
	"pupil/internal/learn/face"
	"pupil/internal/learn/face/yunet"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
)

func open(t *testing.T) *face.Finder {
	t.Helper()
	f, err := yunet.Open(t.Context(), testface.Finder(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestFind(t *testing.T) {
	finder := open(t)
	for name, c := range map[string]struct {
		width, height int
		faces         []testface.Face // the largest first
	}{
		"none":         {100, 70, nil},
		"too small":    {1, 300, nil},
		"tight":        {56, 56, []testface.Face{{Cell: 8}}},
		"each stride":  {421, 300, []testface.Face{{X: 32, Y: 64, Cell: 32}, {X: 288, Y: 16, Cell: 16}, {X: 360, Y: 240, Cell: 8}}},
		"beyond them":  {1100, 1000, []testface.Face{{X: 128, Cell: 128}, {X: 8, Y: 920, Cell: 8}}},
		"across tiles": {2000, 500, []testface.Face{{X: 576, Y: 256, Cell: 32}, {X: 1328, Y: 128, Cell: 16}, {X: 704, Y: 8, Cell: 8}}},
		"in the last":  {130, 2600, []testface.Face{{Y: 1728, Cell: 16}, {X: 72, Y: 2544, Cell: 8}}},
	} {
		found, err := finder.Find(testface.Draw(c.width, c.height, c.faces...))
		if err != nil || len(found) != len(c.faces) {
			t.Errorf("%s: %v, %v", name, found, err)
			continue
		}
		for i, want := range c.faces {
			for k, v := range want.Box() {
				if math.Abs(found[i].Box[k]-v) > 0.01 {
					t.Errorf("%s: the box is %v, want %v", name, found[i].Box, want.Box())
				}
			}
			for k, p := range testface.Points {
				if got := found[i].Points[k]; math.Hypot(got[0]-float64(want.X)-p[0]*float64(want.Cell), got[1]-float64(want.Y)-p[1]*float64(want.Cell)) > 0.01 {
					t.Errorf("%s: point %d of %v is %v", name, k, want, got)
				}
			}
		}
	}
}

// However a photograph lies, and however many goroutines search, its faces are aligned alike.
func TestTurnedImages(t *testing.T) {
	finder, upright := open(t), testface.Draw(208, 144, testface.Face{X: 16, Y: 16, Cell: 16}, testface.Face{Person: 1, X: 144, Y: 80, Cell: 8})
	alone, err := finder.Find(upright)
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	for quarters := range 4 {
		all.Go(func() {
			img := testface.Turned(upright, quarters)
			found, err := finder.Find(img)
			if err != nil || len(found) != 2 || quarters == 0 && !reflect.DeepEqual(found, alone) {
				t.Errorf("%d turns: %v, %v", quarters, found, err)
				return
			}
			for i, f := range found {
				got, want := face.Align(img, f, testface.Landmarks(28), 28), face.Align(upright, alone[i], testface.Landmarks(28), 28)
				for cell := range 49 {
					if at := 3 * ((cell/7*4+2)*28 + cell%7*4 + 2); !reflect.DeepEqual(got.Pix[at:at+3], want.Pix[at:at+3]) {
						t.Errorf("%d turns: cell %d of face %d differs", quarters, cell, i)
					}
				}
			}
			if found, err := (&face.Search{Finder: finder, Upright: true}).Find(img); err != nil || (len(found) == 2) != (quarters == 0) {
				t.Errorf("%d turns, taken as upright: %v, %v", quarters, found, err)
			}
		})
	}
	all.Wait()
	if found, err := finder.Find(upright.Convert(1)); err != nil || len(found) > 0 {
		t.Errorf("without colours: %v, %v", found, err)
	}
}

func pattern(side int, value func(x, y int) uint8) *augment.Image {
	img := &augment.Image{Width: side, Height: side, Channels: 1, Pix: make([]uint8, side*side)}
	for i := range img.Pix {
		img.Pix[i] = value(i%side, i/side)
	}
	return img
}

// Bilinear samples of a ramp, and their means, are the ramp's values at the places that a known similarity gives.
func TestAlign(t *testing.T) {
	ramp, landmarks := pattern(120, func(x, y int) uint8 { return uint8(x + y) }), face.ArcFace(16)
	for _, scale := range []float64{0.6, 1, 1.9, 3.3} {
		sin, cos := math.Sincos(0.4)
		place := func(u, v float64) (x, y float64) { return scale*(cos*u-sin*v) + 40, scale*(sin*u+cos*v) + 20 }
		var f face.Face
		for i, p := range landmarks {
			f.Points[i][0], f.Points[i][1] = place(p[0], p[1])
		}
		for i, got := range face.Align(ramp, f, landmarks, 16).Pix {
			if x, y := place(float64(i%16), float64(i/16)); math.Abs(float64(got)-x-y) > 0.51 {
				t.Fatalf("scale %v: pixel %d is %d, want %v", scale, i, got, x+y)
			}
		}
	}
	stripes := pattern(300, func(x, _ int) uint8 { return uint8(x % 2 * 255) })
	crop := face.Align(stripes, face.Face{Points: landmarks}.Scaled(8), landmarks, 16)
	if got := crop.Pix[8*16+8]; got < 120 || got > 135 {
		t.Errorf("fine stripes become %d, not grey", got)
	}
	for _, f := range []face.Face{{}, face.Face{Points: landmarks}.Scaled(math.NaN()), face.Face{Points: landmarks}.Scaled(-1e4)} {
		if got := face.Align(stripes, f, landmarks, 16).Pix[8*16+8]; got != 0 {
			t.Errorf("%v gives %d, not black", f.Points, got)
		}
	}
}

func TestCrowd(t *testing.T) {
	var crowd []testface.Face
	for i := range face.MaxFaces + 1 {
		crowd = append(crowd, testface.Face{X: i % 20 * 64, Y: i / 20 * 56, Cell: 8})
	}
	if _, err := open(t).Find(testface.Draw(1280, 101*56, crowd...)); !errors.Is(err, face.ErrCrowd) {
		t.Errorf("got %v", err)
	}
}

func TestOpenFinder(t *testing.T) {
	hub, file := testhub.Use(t), testface.Finder(t)
	cut := filepath.Join(t.TempDir(), "cut.onnx")
	testfile.Write(t, cut, testfile.Read(t, file)[:500])
	pointer := filepath.Join(t.TempDir(), "pointer.onnx")
	testfile.Write(t, pointer, []byte("version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 1\n"))
	for name, want := range map[string]string{
		"":             "--face-finder FILE",
		"missing.onnx": "missing.onnx",
		t.TempDir():    "is not a file",
		pointer:        "git lfs pull",
		cut:            "cannot be used",
		filepath.Join(testface.Model(t, true), "model.onnx"): "give YuNet",
	} {
		if _, err := yunet.Open(t.Context(), name, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", name, err, want)
		}
	}
	hub.Publish("opencv/face_detection_yunet", testhub.Model{Files: map[string][]byte{"face_detection_yunet_2023mar.onnx": testfile.Read(t, file)}})
	if f, err := yunet.Open(t.Context(), "", nil); err != nil || f.Digest() != open(t).Digest() {
		t.Errorf("from the hub: %v", err)
	}
}
