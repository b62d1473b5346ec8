package serve

import (
	"context"
	"image"
	"net/http"
	"net/http/httptest"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestUploadsShareTheMemory(t *testing.T) {
	s := &Server{config: DefaultConfig()}
	s.LimitMemory(6000) // 1,000 bytes of uploads
	send := func(bytes int) (*upload, int) {
		u := s.receive(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
		if _, err := u.Write(make([]byte, bytes)); err != nil {
			u.forget()
			return u, asFailure(err).code
		}
		return u, http.StatusOK
	}
	first, _ := send(600)
	first.exempt() // as while it waits for a teacher
	if _, code := send(401); code != http.StatusTooManyRequests {
		t.Errorf("a request that does not fit gets %d", code)
	}
	second, code := send(400)
	if code != http.StatusOK {
		t.Errorf("a request that fits gets %d", code)
	}
	first.forget()
	second.forget()
	if _, code := send(5000); code != http.StatusOK {
		t.Errorf("a large request that is alone gets %d", code)
	}
}

func TestLargeImagesTakeTurns(t *testing.T) {
	s := &Server{}
	s.LimitMemory(2 * pixelCost * 200)
	ended, end := context.WithCancel(t.Context())
	end()
	for side, want := range map[int]int64{10: 100, 14: 4, 100: 0} { // the pixels that an image leaves for others
		done, err := s.memory.decoding(t.Context(), nil, testfile.PNG(t, image.NewGray(image.Rect(0, 0, side, side))))
		if err != nil {
			t.Fatal(err)
		}
		if s.memory.pixels.TryAcquire(pixelCost*want+1) || !s.memory.pixels.TryAcquire(pixelCost*want) {
			t.Fatalf("a square of %d does not leave %d pixels", side, want)
		}
		if _, err := s.memory.decoding(ended, testfile.PNG(t, image.NewGray(image.Rect(0, 0, 1, 1)))); err == nil {
			t.Error("an image was decoded without room")
		}
		s.memory.pixels.Release(pixelCost * want)
		done()
	}
}

func TestImageThatCannotFit(t *testing.T) {
	s := &Server{}
	s.LimitMemory(700)
	for _, c := range []struct {
		format  string
		height  int
		refused bool
	}{{"PNG", 10, false}, {"PNG", 11, true}, {"JPEG", 14, false}, {"JPEG", 15, true}} {
		err := s.memory.check("a", c.format, 10, c.height)
		if (err != nil) != c.refused || err != nil && asFailure(err).code != http.StatusRequestEntityTooLarge {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
