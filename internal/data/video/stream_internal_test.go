package video

import (
	"bytes"
	"image"
	"io"
	"slices"
	"testing"
	"testing/iotest"

	"pupil/internal/tools/testfile"
)

func TestSniffLeavesImages(t *testing.T) {
	photo, small := testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 400, 300)), 90), testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 40, 30)), 90)
	with := func(marker byte, segment []byte) []byte {
		return slices.Concat(photo[:2], []byte{0xff, marker, byte((len(segment) + 2) >> 8), byte(len(segment) + 2)}, segment, photo[2:])
	}
	for name, data := range map[string][]byte{
		"nothing": {}, "a photo": photo, "a preview": slices.Concat(photo, small), "a thumbnail": with(0xe1, photo),
		"a stereo pair": slices.Concat(with(0xe2, []byte("MPF\x00")), photo), "gzip": {0x1f, 0x8b, 8}, "tar": append(make([]byte, 257), "ustar"...),
	} {
		pipe, isVideo := Sniff(iotest.HalfReader(bytes.NewReader(data)))
		if all, err := io.ReadAll(pipe); isVideo || err != nil || !bytes.Equal(all, data) {
			t.Errorf("%s is taken for video: %v; %d of %d bytes are left: %v", name, isVideo, len(all), len(data), err)
		}
	}
	silent, w := io.Pipe()
	defer w.Close()
	if _, isVideo := Sniff(io.MultiReader(bytes.NewReader(bytes.Repeat(photo, 4)), silent)); !isVideo {
		t.Error("a camera's MJPEG is not taken for video")
	}
}

func FuzzSniff(f *testing.F) {
	for _, seed := range []string{"P5 1 1 255 aP5 1 1 255 b", "\xff\xd8\xff\xd8\xff", "\x00\x00\x00\x01"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		pipe, _ := Sniff(bytes.NewReader(data))
		if all, err := io.ReadAll(pipe); err != nil || !bytes.Equal(all, data) {
			t.Errorf("%q became %q: %v", data, all, err)
		}
	})
}

// TestClock gives it 300 frames, which ffmpeg takes for 12 seconds, and checks the time of the last one wanted.
func TestClock(t *testing.T) {
	for _, c := range []struct {
		demuxer   string
		network   bool
		perSecond float64
		frames    int
		last      float64
	}{
		{"mpjpeg", true, 5, 60, 59},
		{"mpjpeg", true, 60, 5, 4},
		{"mpjpeg", true, 5000, 12, 11},
		{"jpeg_pipe", false, 5, 60, 59},
		{"jpeg_pipe", false, 100, 12, 11},
		{"avi", true, 5, 12, 11},
		{"avi", true, 100, 12, 11},
	} {
		live, times := clock{rate: 1, camera: c.network}, []float64{}
		for i := range 300 {
			if at, wanted := live.time(stamp{float64(i) / 25, 1.8e9 + float64(i)/c.perSecond, c.demuxer}); wanted {
				times = append(times, at.Seconds())
			}
		}
		if len(times) != c.frames || times[len(times)-1] != c.last {
			t.Errorf("%+v: frames at %v", c, times)
		}
	}
}

func TestStampsAmongOtherLines(t *testing.T) {
	w := &logWriter{address: "pipe:0", stamps: make(chan stamp, 1)}
	_, _ = io.WriteString(w, "[info] Input #0, avi, from 'pipe:0':\n[avi @ 0x1] [warning] odd\nindeed\n[info]   Stream #0:0-2000000000500000.000000\n"+
		"[Eval @ 0x2] [fatal] -2000000007000000.000000\r\n[mjpeg @ 0x3] [error] overread 8\n")
	if got := <-w.stamps; got != (stamp{0.5, 7, "avi"}) || w.fault != "overread 8" {
		t.Errorf("%+v, with the fault %q", got, w.fault)
	}
}
