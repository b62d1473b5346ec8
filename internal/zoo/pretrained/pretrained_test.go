package pretrained_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/pretrained"
)

var content = bytes.Repeat([]byte("weights "), 100_000)

// name is a file's as torchvision gives them.
func name() string { return fmt.Sprintf("net-%.8x.pth", sha256.Sum256(content)) }

// server serves the content. It breaks the first answers off after some bytes.
type server struct {
	breaks   atomic.Int64
	requests atomic.Int64
	ranges   sync.Map
	plain    bool // ranges are not known
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.Add(1)
	s.ranges.Store(r.Header.Get("Range"), true)
	if s.plain {
		r.Header.Del("Range")
	}
	if r.URL.Path != "/models/"+name() {
		http.NotFound(w, r)
		return
	}
	if s.breaks.Add(-1) >= 0 {
		w = &broken{ResponseWriter: w, left: 300_000}
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}

// broken closes the connection after some bytes.
type broken struct {
	http.ResponseWriter
	left int
}

func (b *broken) Write(p []byte) (int, error) {
	if b.left < len(p) {
		_, _ = b.ResponseWriter.Write(p[:b.left])
		panic(http.ErrAbortHandler)
	}
	b.left -= len(p)
	return b.ResponseWriter.Write(p)
}

func start(t *testing.T, s *server) *pretrained.Store {
	t.Helper()
	h := httptest.NewServer(s)
	t.Cleanup(h.Close)
	return &pretrained.Store{Folder: filepath.Join(t.TempDir(), "weights"), Address: h.URL + "/models/"}
}

func TestDownloadGoesOn(t *testing.T) {
	for _, plain := range []bool{false, true} {
		s := &server{plain: plain}
		s.breaks.Store(1)
		store := start(t, s)
		last := int64(0)
		path, err := store.Find(t.Context(), name(), func(done, total int64) {
			if total != int64(len(content)) {
				t.Errorf("total is %d", total)
			}
			last = done
		})
		if err != nil {
			t.Fatal(err)
		}
		if data, err := os.ReadFile(path); err != nil || !bytes.Equal(data, content) {
			t.Errorf("other bytes, error %v", err)
		}
		if last != int64(len(content)) || s.requests.Load() != 2 {
			t.Errorf("%d bytes were told of, in %d requests", last, s.requests.Load())
		}
		asked := false
		s.ranges.Range(func(k, _ any) bool {
			asked = asked || strings.HasPrefix(k.(string), "bytes=") && k != "bytes=0-"
			return true
		})
		if !asked {
			t.Error("the second request asks for the whole file")
		}
		if _, err := store.Find(t.Context(), name(), nil); err != nil || s.requests.Load() != 2 {
			t.Errorf("it is fetched again: %v", err)
		}
	}
}

// TestOneFetch: who wants the same file meanwhile waits for it.
func TestOneFetch(t *testing.T) {
	s := &server{}
	store := start(t, s)
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			if _, err := store.Find(t.Context(), name(), nil); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if n := s.requests.Load(); n != 1 {
		t.Errorf("%d requests", n)
	}
}

func TestWhatIsRefused(t *testing.T) {
	store := start(t, &server{})
	if _, err := store.Find(t.Context(), "other-00000000.pth", nil); err == nil || !strings.Contains(err.Error(), "404") ||
		!strings.Contains(err.Error(), pretrained.Mirror) {
		t.Errorf("a file that is not there: %v", err)
	}
	if err := os.MkdirAll(store.Folder, 0o755); err != nil {
		t.Fatal(err)
	}
	part := filepath.Join(store.Folder, name()+".part")
	testfile.Write(t, part, bytes.Repeat([]byte{'x'}, 1000))
	if _, err := store.Find(t.Context(), name(), nil); err == nil || !strings.Contains(err.Error(), "SHA-256") {
		t.Errorf("other bytes: %v", err)
	}
	if _, err := os.Stat(part); !errors.Is(err, os.ErrNotExist) {
		t.Error("the wrong bytes are kept")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := store.Find(ctx, name(), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestCaches: PyTorch's cache is looked into where PyTorch documents it to be, and nothing is asked of a server then.
func TestCaches(t *testing.T) {
	refuse := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s is asked for", r.URL) }))
	defer refuse.Close()
	t.Setenv(pretrained.Mirror, refuse.URL)
	for variable, below := range map[string]string{"TORCH_HOME": "hub/checkpoints", "XDG_CACHE_HOME": "torch/hub/checkpoints", "HOME": ".cache/torch/hub/checkpoints"} {
		t.Run(variable, func(t *testing.T) {
			for _, v := range []string{"TORCH_HOME", "XDG_CACHE_HOME"} {
				t.Setenv(v, "")
			}
			t.Setenv("HOME", t.TempDir())
			home := t.TempDir()
			t.Setenv(variable, home)
			want := filepath.Join(home, below, "resnet18-f37072fd.pth")
			testfile.Write(t, want, content)
			if got, err := pretrained.Find(t.Context(), "resnet18", nil); got != want || err != nil {
				t.Errorf("got %s, %v; want %s", got, err, want)
			}
		})
	}
	if _, err := pretrained.Find(t.Context(), "resnet19", nil); !errors.Is(err, pretrained.ErrUnknown) {
		t.Errorf("got %v", err)
	}
	if !slices.IsSorted(pretrained.Names()) {
		t.Error("the names are not sorted")
	}
}

// A detector's name has no digits, so its whole SHA-256 is pinned.
func TestDetectorIsPinned(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/yolox_nano.onnx", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(content) })
	mirror := httptest.NewServer(mux)
	defer mirror.Close()
	t.Setenv(pretrained.Mirror, mirror.URL)
	for _, variable := range []string{"HOME", "XDG_CACHE_HOME", "TORCH_HOME", "LocalAppData"} {
		t.Setenv(variable, t.TempDir())
	}
	if _, err := pretrained.Find(t.Context(), "yolox_nano", nil); err == nil || !strings.Contains(err.Error(), "should begin with c789161e") {
		t.Errorf("another file of that name: %v", err)
	}
}

func Example() {
	fmt.Println(pretrained.Known("resnet18"), pretrained.Known("resnet19"))
	// Output: true false
}

// TestFaults: a file has its name only when it is whole, and the next attempt completes it.
func TestFaults(t *testing.T) {
	small := []byte("weights")
	file := fmt.Sprintf("net-%.8x.pth", sha256.Sum256(small))
	h := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(small) }))
	defer h.Close()
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		x.Set(testdisk.State{file + ".part": "we"})
		s := &pretrained.Store{Folder: x.Folder, Address: h.URL}
		x.Do(func() error {
			_, err := s.Find(t.Context(), file, nil)
			return err
		})
		if path, err := s.Find(t.Context(), file, nil); err != nil || !bytes.Equal(testfile.Read(t, path), small) {
			t.Errorf("the file is not whole, error %v", err)
		}
	})
}

// A full disk is noticed before the download or during it, and keeps no part of the file.
func TestFullDisk(t *testing.T) {
	for _, full := range []string{"room", "write"} {
		s := start(t, &server{})
		testfile.Write(t, filepath.Join(s.Folder, name()+".part"), content[:10])
		end := disk.Inject(s.Folder, func(op, _ string) error { return map[string]error{full: syscall.ENOSPC}[op] })
		_, err := s.Find(t.Context(), name(), nil)
		end()
		if left := testdisk.Files(s.Folder); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "has room") || !slices.Equal(left, []string{name() + ".lock"}) {
			t.Errorf("%s: error %v, and the folder has %q", full, err, left)
		}
	}
}
