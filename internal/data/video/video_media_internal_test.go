//go:build media

package video

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/augment/filetype"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

// halves is red on the left and blue on the right, for two seconds.
const halves = "color=red:s=64x48:r=30:d=2,drawbox=32:0:32:48:blue:fill"

// read returns the times of an input's frames in seconds, and the last frame.
func read(t *testing.T, input Input, o Options) (times []float64, last Frame, err error) {
	o.Rate = Rate
	for f, err := range input.Frames(t.Context(), o) {
		if err != nil {
			return times, last, err
		}
		times, last = append(times, f.Time.Seconds()), f
	}
	return times, last, nil
}

func TestContainers(t *testing.T) {
	for name, options := range map[string]string{
		"-i.mp4": "-movflags faststart", "pipe:0 %d.AVI": "-c:v mjpeg", "concat:a|b.mkv": "", "a.mts": "-f mpegts", "a.mpg": "-minrate 1M -maxrate 1M -b:v 1M -bufsize 100k", "a.wmv": "",
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(filepath.Dir(testvideo.Write(t, in(t, name), halves, strings.Fields(options)...)))
			data := testfile.Read(t, name)
			if !Named(name) || !Recognise(data[:filetype.HeadSize]) {
				t.Error("it is not taken for a video")
			}
			for _, input := range []Input{File(name), Pipe(bytes.NewReader(data))} {
				times, f, err := read(t, input, Options{})
				if err != nil || !slices.Equal(times, []float64{0, 0.5, 1, 1.5}) || f.Width != 64 || f.pixels()[0] < 240 {
					t.Errorf("%s: frames at %v, %d wide: %v", input.address, times, f.Width, err)
				}
			}
		})
	}
}

func TestGeometry(t *testing.T) {
	file := testvideo.Write(t, in(t, "a.mp4"), halves+",setsar=2")
	if _, f, err := read(t, File(file), Options{Side: 24}); err != nil || f.Width != 64 || f.Height != 24 {
		t.Errorf("wide pixels give %d x %d: %v", f.Width, f.Height, err)
	}
	data := testfile.Read(t, file)
	const zero, one, minusOne = "\x00\x00\x00\x00", "\x00\x01\x00\x00", "\xff\xff\x00\x00"
	copy(data[bytes.Index(data, []byte("tkhd"))+44:], zero+one+zero+minusOne+zero) // the matrix of a quarter turn clockwise
	testfile.Write(t, file, data)
	if _, f, err := read(t, File(file), Options{}); err != nil || 3*f.Height != 8*f.Width || f.pixels()[3*(f.Width-1)] < 240 {
		t.Errorf("turned, it has %d x %d pixels, and should be red at the top: %v", f.Width, f.Height, err)
	}
}

func TestTimes(t *testing.T) {
	for graph, want := range map[string][]float64{
		"color=s=32x32:r=10:d=0.1":                          {0},
		"color=s=32x32:r=10:d=1,setpts='PTS+gt(N,6)*60/TB'": {0, 0.5, 60.7},
	} {
		if times, _, err := read(t, File(testvideo.Write(t, in(t, "a.mkv"), graph)), Options{}); err != nil || !slices.Equal(times, want) {
			t.Errorf("%s: frames at %v, want %v: %v", graph, times, want, err)
		}
	}
	file := testvideo.Write(t, in(t, "a.ts"), halves)
	testfile.Write(t, file, append(testfile.Read(t, file), testfile.Read(t, testvideo.Write(t, in(t, "b.ts"), halves+",scale=32:32"))...))
	if times, _, err := read(t, File(file), Options{}); len(times) < 8 || !slices.IsSorted(times) {
		t.Errorf("two recordings in one file have frames at %v: %v", times, err)
	}
}

func TestBadFiles(t *testing.T) {
	whole := testvideo.Write(t, in(t, "whole.mp4"), testvideo.Noise(1, 40))
	half := func(file string) []byte { data := testfile.Read(t, file); return data[:len(data)/2] }
	for _, c := range []struct {
		data []byte
		err  error
		says string
	}{
		{nil, ErrUnreadable, ""},
		{half(whole), ErrUnreadable, "no index"},
		{half(testvideo.Convert(t, in(t, "a.mkv"), "-i", whole)), ErrDamaged, ""},
		{half(testvideo.Convert(t, in(t, "a.avi"), "-i", whole, "-c:v", "mjpeg")), ErrDamaged, ""},
		{testfile.Read(t, testvideo.Write(t, in(t, "a.mp4"), "sine=d=1")), ErrUnreadable, "no video track"},
		{[]byte("ffconcat version 1.0\nfile whole.mp4\n"), ErrUnreadable, "playlist"},
		{[]byte("#EXTM3U\n#EXT-X-TARGETDURATION:20\n#EXTINF:20,\nwhole.mp4\n#EXT-X-ENDLIST\n"), ErrUnreadable, ""},
	} {
		file := filepath.Join(filepath.Dir(whole), "bad.mp4")
		testfile.Write(t, file, c.data)
		stills, err := Sample(t.Context(), file)
		if !errors.Is(err, c.err) || !strings.Contains(err.Error(), c.says) || len(stills) > 0 != errors.Is(err, ErrDamaged) {
			t.Errorf("%.20q gives %d frames and %v; want %v: %s", c.data, len(stills), err, c.err, c.says)
		}
	}
	t.Setenv("PATH", "")
	if _, err := Sample(t.Context(), whole); !errors.Is(err, ErrMissing) {
		t.Errorf("without ffmpeg: %v", err)
	}
}

func TestSample(t *testing.T) {
	// A fixed camera with noise and a blinking clock. Something that covers a hundredth of the scene stays for two seconds.
	trap := testvideo.Write(t, in(t, "a.mp4"), "smptebars=s=320x240:r=4:d=8,drawbox=280:230:8:8:white:fill:enable='lt(mod(t,2),1)',"+
		"drawbox=60:60:32:24:black:fill:enable='between(t,3,5)',noise=alls=12:allf=t")
	if stills, err := Sample(t.Context(), trap); err != nil || len(stills) != 2 || stills[1].Time != 3*time.Second {
		t.Errorf("%d frames, want the empty scene and the visit: %v", len(stills), err)
	}
	long := testvideo.Write(t, in(t, "a.avi"), testvideo.Noise(1, 5*MaxStills))
	stills, err := Sample(t.Context(), long)
	if err != nil || len(stills) != MaxStills {
		t.Fatalf("%d frames of a long clip: %v", len(stills), err)
	}
	for i, s := range stills {
		if even := time.Duration(5*i) * time.Second / Rate; (s.Time - even).Abs() > 5*time.Second {
			t.Fatalf("frame %d is at %v, far from %v", i, s.Time, even)
		}
	}
	if again, _ := Sample(t.Context(), long); !reflect.DeepEqual(stills, again) {
		t.Error("the second reading differs")
	}
}

// TestCamera: a caller that is busy for many of a camera's frames goes on with recent ones.
func TestCamera(t *testing.T) {
	testvideo.Write(t, in(t, "a.avi"), halves) // installs ffmpeg
	jpeg, sent := testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 32, 32)), 90), make(chan bool)
	camera := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="camera"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "multipart/x-mixed-replace;boundary=frame")
		for tick := time.Tick(50 * time.Millisecond); r.Context().Err() == nil; <-tick {
			fmt.Fprintf(w, "--frame\r\nContent-Type: image/jpeg\r\nContent-Length: %d\r\n\r\n%s\r\n", len(jpeg), jpeg)
			w.(http.Flusher).Flush()
			select {
			case sent <- true:
			default:
			}
		}
	}))
	defer camera.Close()
	address, taken := strings.Replace(camera.URL, "//", "//anna:secret@", 1), 0
	for f, err := range URL(address, Trust{}).Frames(t.Context(), Options{Rate: 25}) {
		if err != nil || taken > 20 {
			t.Fatalf("nothing was dropped in %d frames: %v", taken, err)
		}
		if f.Number > taken {
			break
		}
		taken++
		for range 10 {
			<-sent
		}
	}
	_, _, err := read(t, URL(strings.Replace(address, "secret", "secret2", 1), Trust{}), Options{})
	if !errors.Is(err, ErrUnreadable) || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "401") {
		t.Errorf("with a wrong password: %v", err)
	}
}

func TestStall(t *testing.T) {
	data := testfile.Read(t, testvideo.Write(t, in(t, "a.mkv"), halves))
	silent, w := io.Pipe()
	defer w.Close()
	if _, _, err := read(t, Pipe(io.MultiReader(bytes.NewReader(data[:len(data)/2]), silent)), Options{patience: time.Second / 2}); !errors.Is(err, ErrStalled) {
		t.Error(err)
	}
}
