//go:build media

package video

import (
	"bytes"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testvideo"
)

// recording has three frames at the rate slow, whose intervals are so long that a busy machine changes nothing.
const recording, slow = "testsrc2=s=32x32:r=25:d=21", 0.1

func timesOf(t *testing.T, input Input) (times []float64, err error) {
	for f, err := range input.Frames(t.Context(), Options{Rate: slow}) {
		if err != nil {
			return times, err
		}
		times = append(times, math.Round(f.Time.Seconds()))
	}
	return times, nil
}

func serve(data []byte) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
	})
}

func TestRecordingsAtURLs(t *testing.T) {
	for _, options := range []string{"-f avi -c:v mjpeg", "-f yuv4mpegpipe"} { // both have the time base of a camera's MJPEG
		server := httptest.NewServer(serve(testfile.Read(t, testvideo.Write(t, in(t, "a"), recording, strings.Fields(options)...))))
		defer server.Close()
		if times, err := timesOf(t, URL(server.URL+"/download?id=3", Trust{})); err != nil || !slices.Equal(times, []float64{0, 10, 20}) {
			t.Errorf("%s: frames at %v: %v", options, times, err)
		}
	}
}

func TestPipesOfAnyFormat(t *testing.T) {
	for _, options := range []string{
		"-f h264 -preset ultrafast", "-f m4v", "-f mpeg2video", "-f ivf -deadline realtime", "-f ogg -c:v libvpx -deadline realtime", "-f mjpeg", "-f mpjpeg", "-f image2pipe -c:v png", "-f image2pipe -c:v ppm",
	} {
		t.Run(options, func(t *testing.T) {
			t.Parallel()
			pipe, isVideo := Sniff(bytes.NewReader(testfile.Read(t, testvideo.Write(t, in(t, "a"), recording, strings.Fields(options)...))))
			if times, err := timesOf(t, Pipe(pipe)); !isVideo || err != nil || !slices.Equal(times, []float64{0, 10, 20}) {
				t.Errorf("taken for video: %v; frames at %v: %v", isVideo, times, err)
			}
		})
	}
	clip := testvideo.Write(t, in(t, "a.ts"), halves)
	for _, text := range []string{"notes", "ffconcat version 1.0\nfile a.ts\n", "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\nfile:" + clip + "\n#EXT-X-ENDLIST\n"} {
		if times, err := timesOf(t, Pipe(strings.NewReader(text))); err == nil || times != nil {
			t.Errorf("%q has frames at %v: %v", text, times, err)
		}
	}
}
