package command

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/internal/tools/testfile"
)

// Clients ask all the while that one model follows another, and none of their requests fails.
func TestServeFollowsWhatIsShipped(t *testing.T) {
	before := followEvery
	followEvery = 10 * time.Millisecond
	defer func() { followEvery = before }()
	live, purses := filepath.Join(t.TempDir(), "live"), renamed(t, teacher, "Bag", "Purse")
	hasAll(t, printed(t, shipCommand(), teacher, live), "is now")
	url, end := serving(t, live)
	image := square(t, 2)
	answers := func(class string) {
		t.Helper()
		var clients sync.WaitGroup
		for range 3 {
			clients.Go(func() {
				for began := time.Now(); time.Since(began) < time.Minute; {
					response, err := http.Post(url+"/v1/predict?top=10", "image/png", bytes.NewReader(image))
					if err != nil {
						t.Error(err)
						return
					}
					body, err := io.ReadAll(response.Body)
					if response.Body.Close(); err != nil || response.StatusCode != http.StatusOK {
						t.Errorf("status %d, %s, error %v", response.StatusCode, body, err)
						return
					} else if strings.Contains(string(body), class) {
						return
					}
				}
				t.Errorf("no answer has had the class %s", class)
			})
		}
		clients.Wait()
	}
	answers("Bag")
	hasAll(t, printed(t, shipCommand(), purses, live), "pupil ship "+live+".previous "+live)
	answers("Purse")
	printed(t, shipCommand(), live+".previous", live)
	answers("Bag")

	testfile.Write(t, filepath.Join(purses, "model.safetensors"), []byte("cut off"))
	if fails(shipCommand(), purses, live) == nil {
		t.Error("a damaged model was shipped")
	}
	succeeds(t, os.Rename(live+".previous", live))
	answers("Bag")
	http.DefaultClient.CloseIdleConnections()
	succeeds(t, end())
}
