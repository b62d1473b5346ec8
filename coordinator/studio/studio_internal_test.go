package studio

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testfile"
)

// start opens a studio without networks.
func start(t *testing.T, p *Project) *Studio {
	t.Helper()
	s, err := New(p, Config{Logger: slog.New(slog.DiscardHandler), Teacher: album.None, Reader: album.None})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close(context.Background()) })
	return s
}

func attempt(t *testing.T, s *Studio, path string, body any) error {
	_, err := s.routes()["POST "+path](httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, bytes.NewReader(testfile.Marshal(t, body))))
	return err
}

func post(t *testing.T, s *Studio, path string, body any) {
	t.Helper()
	if err := attempt(t, s, path, body); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

func TestDigitsStay(t *testing.T) {
	s := start(t, openTest(t))
	for _, name := range []string{"tulip", "rose", "aster"} {
		post(t, s, "/classes/add", naming{Name: name})
	}
	post(t, s, "/classes/remove", naming{Class: "tulip"})
	post(t, s, "/classes/rename", naming{Class: "aster", Name: "daisy"})
	s = start(t, reopen(t, s.project))
	post(t, s, "/classes/add", naming{Name: "lily"})
	if got := s.classOrder(); !slices.Equal(got, []string{"lily", "rose", "daisy"}) {
		t.Errorf("the order is %q", got)
	}
}

// The page offers to undo only what a request has changed.
func TestRequestThatChangesNothingIsNoEdit(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 1)
	post(t, s, "/classes/add", naming{Name: "tulip"})
	post(t, s, "/classes/add", naming{Name: " Rose"})
	post(t, s, "/classes/rename", naming{Class: "rose", Name: "rose"})
	post(t, s, "/label", []move{{album.Path{Class: "rose", Name: "0.png"}, "rose"}})
	unzip(t, s.project, Planned{}, map[string]int{"1.png": 1})
	if got := s.project.lastEdit(); got != (Edited{1, "added the class tulip"}) {
		t.Errorf("the last edit is %+v", got)
	}
}

func TestMergeNeedsConsent(t *testing.T) {
	s := start(t, openTest(t))
	post(t, s, "/classes/add", naming{Name: "rose"})
	post(t, s, "/classes/add", naming{Name: "tulip"})
	for _, name := range []string{"rose", " ROSE ", album.Unsorted} {
		if attempt(t, s, "/classes/rename", naming{Class: "tulip", Name: name}) == nil {
			t.Fatalf("tulip has joined %q", name)
		}
	}
	post(t, s, "/classes/rename", naming{Class: "tulip", Name: "Tulip"})
	post(t, s, "/classes/rename", naming{Class: "Tulip", Name: "rose", Merge: true})
	if got := s.album.Listing().Classes; !slices.Equal(got, []string{"rose"}) {
		t.Errorf("the classes are %q", got)
	}
}

// A restart keeps the port and the secret. If the port is taken, it keeps neither.
func TestAddressStays(t *testing.T) {
	s := start(t, openTest(t))
	var addresses, secrets [3]string
	for i := range 3 {
		l, secret, err := s.listen()
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		if addresses[i], secrets[i] = l.Addr().String(), secret; i == 0 {
			l.Close()
		}
	}
	for _, got := range [][3]string{addresses, secrets} {
		if got[0] != got[1] || got[1] == got[2] {
			t.Errorf("three starts have %q", got)
		}
	}
}

func TestOthersFoldersAreRefused(t *testing.T) {
	for files, opens := range map[string]bool{
		"pictures/a.png": false, "notes.txt pictures/rose/a.png": false, "pictures/rose/a.png .DS_Store": true, "studio.lock notes.txt pictures/a.png": true,
	} {
		folder := t.TempDir()
		for name := range strings.FieldsSeq(files) {
			testfile.Write(t, filepath.Join(folder, name), nil)
		}
		p, err := OpenProject(folder)
		if err == nil {
			err = p.Close()
		}
		if (err == nil) != opens {
			t.Errorf("%s: %v", files, err)
		}
	}
}
