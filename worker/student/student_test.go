package student_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/worker/student"
)

const clothes = "../../deploy/examples/fashion-teacher"

// trousers is a drawing of two legs, with its corner at a point.
func trousers(at image.Point) *image.Gray {
	img := image.NewGray(image.Rect(0, 0, 28, 28).Add(at))
	for _, part := range []image.Rectangle{image.Rect(9, 0, 19, 8), image.Rect(9, 8, 13, 28), image.Rect(15, 8, 19, 28)} {
		draw.Draw(img, part.Add(at), image.NewUniform(color.Gray{200}), image.Point{}, draw.Src)
	}
	return img
}

func open(t *testing.T, folder string, options ...student.Option) *student.Model {
	t.Helper()
	model, err := student.Open(t.Context(), folder, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { model.Close() })
	return model
}

func predict(t *testing.T, model *student.Model, file io.Reader) student.Answer {
	t.Helper()
	answer, err := model.Predict(t.Context(), file)
	if err != nil {
		t.Error(err)
	}
	return answer
}

func Example() {
	ctx := context.Background()
	model, err := student.Open(ctx, clothes)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer model.Close()
	answer, err := model.PredictImage(ctx, trousers(image.Point{}))
	fmt.Println(model.Task(), answer.Label, err)
	// Output: classes Trouser <nil>
}

func TestOpensTheBestOfARun(t *testing.T) {
	run, drawing := t.TempDir(), student.Decoded(trousers(image.Point{}))
	testfile.Write(t, filepath.Join(run, "run.json"), []byte("{}"))
	testfile.Write(t, filepath.Join(run, "student", "config.json"), []byte("not the best"))
	if err := os.CopyFS(filepath.Join(run, "best"), os.DirFS(clothes)); err != nil {
		t.Fatal(err)
	}
	embedded, err := student.OpenFS(t.Context(), os.DirFS(filepath.Dir(run)), filepath.Base(run))
	if err != nil {
		t.Fatal(err)
	}
	defer embedded.Close()
	want := predict(t, open(t, clothes), drawing)
	for _, model := range []*student.Model{open(t, run), open(t, filepath.Join(run, "best", "model.safetensors")), embedded} {
		if got := predict(t, model, drawing); !reflect.DeepEqual(got, want) {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	if _, err := student.Open(t.Context(), "missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	if _, err := student.Open(t.Context(), t.TempDir()); err == nil || !strings.Contains(err.Error(), "no usable model") {
		t.Error(err)
	}
	for want, option := range map[string]student.Option{
		"--threads is 0":          student.Threads(0),
		"--top is 0":              student.Top(0),
		"--max-pixels is 1":       student.MaxPixels(1),
		"--size":                  student.Size(-1),
		"is for a cascade":        student.TeacherShare(0.5),
		"has no novelty score":    student.MaxNovelty(2),
		"has no priors":           student.Prior("labels"),
		"Hat":                     student.MinRecall(map[string]float64{"Hat": 0.9}),
		"content of YuNet's ONNX": student.FaceFinder([]byte("none")),
	} {
		if _, err := student.Open(t.Context(), clothes, option); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestEveryFormOfAnImageGetsOneAnswer(t *testing.T) {
	model, grey := open(t, clothes), trousers(image.Pt(-5, 7))
	file := testfile.PNG(t, grey)
	rgba, ycc := image.NewRGBA(grey.Rect), image.NewYCbCr(grey.Rect, image.YCbCrSubsampleRatio444)
	draw.Draw(rgba, rgba.Rect, grey, grey.Rect.Min, draw.Src)
	larger := image.NewRGBA(grey.Rect.Inset(-3))
	draw.Draw(larger, grey.Rect, grey, grey.Rect.Min, draw.Src)
	ycc.Y, ycc.Cb, ycc.Cr = grey.Pix, bytes.Repeat([]byte{128}, len(ycc.Cb)), bytes.Repeat([]byte{128}, len(ycc.Cr))
	want := predict(t, model, bytes.NewReader(file))
	for name, form := range map[string]io.Reader{
		"stream":  iotest.OneByteReader(bytes.NewReader(file)),
		"grey":    student.Decoded(grey),
		"RGBA":    student.Decoded(rgba),
		"NRGBA":   student.Decoded((*image.NRGBA)(rgba)),
		"cut out": student.Decoded(larger.SubImage(grey.Rect)),
		"YCbCr":   student.Decoded(ycc),
		"wrapped": io.MultiReader(student.Decoded(grey)),
	} {
		if got := predict(t, model, form); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
}

func TestBadImagesSpoilNoOthers(t *testing.T) {
	file, lost := testfile.PNG(t, trousers(image.Point{})), errors.New("the cable was cut")
	answers, err := open(t, clothes).PredictAll(t.Context(), []io.Reader{
		bytes.NewReader(file), iotest.ErrReader(lost), nil,
		strings.NewReader(""), strings.NewReader("text"), bytes.NewReader(file[:len(file)/2]),
		student.Decoded(nil), student.Decoded(new(image.RGBA)), student.Decoded(image.White),
	})
	errs, _ := errors.AsType[student.BatchError](err)
	if len(errs) != 9 || errs[0] != nil || answers[0].Label != "Trouser" || !errors.Is(err, lost) || !strings.HasPrefix(err.Error(), "8 of 9 images") {
		t.Fatalf("%+v, %v", answers, err)
	}
	for i, err := range errs {
		if errors.Is(err, student.ErrImage) != (i >= 3) {
			t.Errorf("image %d: %v", i, err)
		}
	}
}

func TestMalformedFramesAreBadImages(t *testing.T) {
	r := image.Rect(0, 0, 64, 47)
	short, alpha := image.NewYCbCr(r, image.YCbCrSubsampleRatio420), image.NewNYCbCrA(r, image.YCbCrSubsampleRatio420)
	short.Cr, alpha.A = short.Cr[:32*23], nil
	model := open(t, clothes)
	for i, frame := range []image.Image{
		short, alpha, (*image.RGBA)(nil), image.NewPaletted(r, nil),
		struct{ image.Image }{short},
		&image.Gray{Pix: make([]byte, 64*47), Rect: r},
		&image.NRGBA{Pix: make([]byte, 4*64*47), Stride: 64, Rect: r},
		&image.Gray16{Pix: make([]byte, 64*47, 2*64*47), Stride: 2 * 64, Rect: r},
	} {
		_, err := model.PredictAll(t.Context(), []io.Reader{student.Decoded(frame), io.MultiReader(student.Decoded(frame))})
		errs, _ := errors.AsType[student.BatchError](err)
		if len(errs) != 2 || !errors.Is(errs[0], student.ErrImage) || !errors.Is(errs[1], student.ErrImage) {
			t.Errorf("frame %d: %v", i, err)
		}
	}
	if _, err := model.PredictAll(t.Context(), []io.Reader{(*bytes.Reader)(nil), io.LimitReader(nil, 1)}); !strings.HasPrefix(fmt.Sprint(err), "2 of 2") {
		t.Errorf("readers that panic: %v", err)
	}
	predict(t, model, student.Decoded(image.NewYCbCr(r, image.YCbCrSubsampleRatio420).SubImage(image.Rect(3, 5, 64, 47))))
}

func TestFacesMustBeAligned(t *testing.T) {
	folder, blank := testface.Model(t, true), student.Decoded(image.NewGray(image.Rect(0, 0, 200, 160)))
	if _, err := open(t, folder).Features(t.Context(), blank); err == nil || !strings.Contains(err.Error(), "FaceFinder") {
		t.Error(err)
	}
	if _, err := open(t, folder, student.FaceFinder(testfile.Read(t, testface.Finder(t)))).Features(t.Context(), blank); !errors.Is(err, student.ErrNoFace) {
		t.Error(err)
	}
	aligned := open(t, folder, student.AlignedFaces())
	if features, err := aligned.Features(t.Context(), blank); err != nil || len(features) == 0 {
		t.Error(features, err)
	}
	if _, err := aligned.Predict(t.Context(), blank); err == nil || !strings.Contains(err.Error(), "no classifier") {
		t.Error(err)
	}
}

func TestContextEndsTheWaitForAReader(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	stalled, writer := io.Pipe()
	defer writer.Close()
	go func() {
		writer.Write([]byte{0xff}) // This returns once Predict is reading.
		cancel()
	}()
	model := open(t, clothes)
	for _, file := range []io.Reader{stalled, student.Decoded(trousers(image.Point{}))} {
		if _, err := model.Predict(ctx, file); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
}

func TestGoroutinesShareAModelUntilItIsClosed(t *testing.T) {
	model, drawing := open(t, clothes, student.Threads(3)), student.Decoded(trousers(image.Point{}))
	want := predict(t, model, drawing)
	var begun, ended sync.WaitGroup
	for range 8 {
		begun.Add(1)
		ended.Go(func() {
			once := sync.OnceFunc(begun.Done)
			defer once()
			for {
				got, err := model.Predict(t.Context(), drawing)
				if errors.Is(err, student.ErrClosed) {
					return
				} else if err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%+v, %v", got, err)
					return
				}
				once()
			}
		})
	}
	begun.Wait()
	model.Close()
	ended.Wait()
}

func TestKeepsNothingOfAnImage(t *testing.T) {
	const images = 200
	model, file := open(t, clothes, student.Threads(1)), testfile.PNG(t, trousers(image.Point{}))
	objectsAfter := func(n int) int64 {
		for range n {
			predict(t, model, iotest.HalfReader(bytes.NewReader(file)))
		}
		var memory runtime.MemStats
		runtime.GC()
		runtime.GC() // This one empties the sync.Pools.
		runtime.ReadMemStats(&memory)
		return int64(memory.HeapObjects)
	}
	if before, after := objectsAfter(1), objectsAfter(images); after-before >= images/2 {
		t.Errorf("%d images have left %d objects behind", images, after-before)
	}
}
