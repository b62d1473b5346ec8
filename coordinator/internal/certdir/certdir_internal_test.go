package certdir

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/ops/certificate"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// TestFaultsInWritingAPair: a certificate is never next to the key of another.
func TestFaultsInWritingAPair(t *testing.T) {
	for _, before := range []testdisk.State{nil, {"a.key": "old key", "a.pem": "old"}} {
		testdisk.Each(t, func(_ *testing.T, x *testdisk.Trial) {
			f := Options{Folder: x.Folder, Replace: before != nil}
			x.Replaces(before, testdisk.State{"a.key": "new key", "a.pem": "new"}, func() error {
				return f.write("a", certificate.Pair{Key: []byte("new key"), Certificate: []byte("new")})
			})
		})
	}
}

func TestOwnCertificates(t *testing.T) {
	own, now := Own(t.TempDir()), time.Now()
	var ca, before []byte
	for _, x := range []struct {
		hosts    []string
		days     int
		reissued bool
	}{
		{[]string{"a.lan"}, 0, true},
		{[]string{"a.lan"}, 100, false},
		{[]string{"a.lan", "10.0.0.1"}, 0, true},
		{[]string{"10.0.0.1"}, 0, true},
		{[]string{"10.0.0.1"}, 320, true},
		{[]string{"10.0.0.1"}, 321, false},
	} {
		if _, err := own.Ensure(x.hosts, now.AddDate(0, 0, x.days)); err != nil {
			t.Fatal(err)
		}
		if ca == nil {
			ca = testfile.Read(t, own.Files().Authority)
		}
		after := testfile.Read(t, own.Files().Certificate)
		if bytes.Equal(before, after) == x.reissued || !bytes.Equal(ca, testfile.Read(t, own.Files().Authority)) {
			t.Errorf("%+v: the certificate is not as expected, or the CA has changed", x)
		}
		before = after
	}
	key := filepath.Join(own.Folder(), authorityKey)
	if _, err := IssuerOf(own.Files(), key); err != nil {
		t.Error(err)
	}
	if _, err := IssuerOf(own.Files(), own.Files().Key); err == nil {
		t.Error("a host's key was taken for the CA's")
	}
	if err := os.Remove(key); err != nil {
		t.Fatal(err)
	}
	if _, err := own.Ensure([]string{"a.lan"}, now); err == nil || !strings.Contains(err.Error(), "restore") {
		t.Errorf("without the CA's key: %v", err)
	}
}
