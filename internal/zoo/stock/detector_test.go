package stock_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/stock"
	"pupil/storage/diskcache"
)

func TestFetchDetector(t *testing.T) {
	mirror := testhub.Use(t)
	fetch := func(patience time.Duration, downloads bool, want string) {
		t.Helper()
		began := false
		if err := stock.FetchDetector(t.Context(), patience, func() { began = true }); began != downloads || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s; a download began: %t", err, want, began)
		}
	}
	fetch(time.Minute, true, "404")
	mirror.Inject(func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() })
	fetch(20*time.Millisecond, true, "no data for 20ms")
	t.Setenv("HF_HUB_OFFLINE", "1")
	fetch(time.Minute, false, "HF_HUB_OFFLINE")
	testfile.Write(t, filepath.Join(diskcache.DefaultFolder("weights"), "yolox_nano.onnx"), nil)
	fetch(time.Minute, false, "<nil>")
}
