//go:build packaging

package testcluster_test

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"pupil/internal/base/version"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// shell runs a script in the repository, with some more variables, and returns its output.
func shell(t *testing.T, script string, variables ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = testcluster.Root()
	cmd.Env = append(append(cmd.Environ(), "DPKG_DEB_COMPRESSOR_TYPE=none", "GZIP_LEVEL=1"), variables...) // the usual ones take over a minute
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// TestRelease runs the steps of release.yml for one platform, and installs the Python package from what they publish.
func TestRelease(t *testing.T) {
	t.Parallel()
	work, tag := t.TempDir(), "v"+version.Release
	variables := []string{"work=" + work, "tag=" + tag, "uv=" + strings.TrimSpace(shell(t, ".ci/pinned uv 2>/dev/null")) + "/bin/uv", "UV_PYTHON=" + strings.TrimSpace(shell(t, ".ci/python"))}
	workflow := string(testfile.Read(t, filepath.Join(testcluster.Root(), ".github/workflows/release.yml")))
	expect(t, workflow, `(?s)run: make assets VERSION=.*run: make publish VERSION=`)
	expect(t, shell(t, `! deploy/make-assets "$work/dist" v99.0.0`, variables...), `make release raises the number`)
	shell(t, `make assets VERSION="$tag" DIST="$work/dist" ARCH=amd64`, variables...)

	github := newGitHub(t, filepath.Join(work, "published"))
	shell(t, `command -v gh || .ci/apt gh; make publish VERSION="$tag" DIST="$work/dist"`, append(variables, github.variables...)...)
	want := []string{
		"SHA256SUMS", "coordinator.cdx.json", "pupil-" + tag + "-amd64.deb", "pupil-" + tag + "-linux-amd64.tar.gz", "pupil.rb",
		"pupil_vision-" + version.Release + "-py3-none-manylinux2014_x86_64.musllinux_1_1_x86_64.whl", "pupil_vision-" + version.Release + ".tar.gz", "worker.cdx.json",
	}
	if got := slices.Sorted(maps.Keys(github.assets)); !slices.Equal(got, want) || github.release.Draft || !strings.Contains(github.release.Body, "### Added") {
		t.Fatalf("the release %+v has %q", github.release, got)
	}
	if checked := shell(t, `cd "$work/published" && sha256sum --check SHA256SUMS`, variables...); strings.Count(checked, ": OK") != len(want)-1 {
		t.Errorf("the checksums cover only\n%s", checked)
	}

	// The builds take the flags of make-dist, so that they share its compiled packages.
	variables = append(variables, "GOFLAGS=-mod=readonly -trimpath -gcflags=all=-dwarf=false")
	const project = `"$uv" init --quiet --vcs none "$work/$way" && cd "$work/$way" && `
	for way, script := range map[string]string{
		"wheel": project + `PATH=/usr/bin:/bin "$uv" add --quiet ../published/*.whl`,
		"sdist": project + `"$uv" add --quiet ../published/pupil_vision-*.tar.gz`,
		"clone": `files=$PWD && ` + project + `mkdir pupil && (cd "$files" && git ls-files -z | xargs -0 cp -d --parents -t "$work/$way/pupil") && ` +
			`"$uv" add --quiet ./pupil/deploy/python`,
	} {
		const use = ` && "$uv" run python -c 'import pupil_vision as p, sys; p.load(sys.argv[1]).close()' "$teacher" && "$uv" run pupil --version`
		said := shell(t, script+use, append(variables, "way="+way, "teacher="+filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher"))...)
		expect(t, said, `(?m)^pupil (`+tag+`|unknown) `)
	}
}

// gitHub answers the requests with which gh creates a release, on a socket that gh sends all its requests to.
type gitHub struct {
	variables []string

	mu      sync.Mutex
	assets  map[string]bool
	release struct {
		Body  string
		Draft bool
	}
}

func newGitHub(t *testing.T, folder string) *gitHub {
	settings := t.TempDir()
	socket := filepath.Join(settings, "s")
	testfile.Write(t, filepath.Join(settings, "config.yml"), []byte("http_unix_socket: "+socket+"\n"))
	g := &gitHub{assets: map[string]bool{}, variables: []string{
		"GH_CONFIG_DIR=" + settings, "GH_HOST=github.localhost", "GH_REPO=us/pupil", "GH_TOKEN=test", "GH_NO_UPDATE_NOTIFIER=1",
	}}
	routes := http.NewServeMux()
	routes.HandleFunc("POST /graphql", func(w http.ResponseWriter, _ *http.Request) { // whether the tag is there
		fmt.Fprint(w, `{"data": {"repository": {"ref": {"id": "tag"}}}}`)
	})
	describe := func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		defer g.mu.Unlock()
		if err := json.NewDecoder(r.Body).Decode(&g.release); err != nil {
			t.Error(err)
		}
		const api = "http://api.github.localhost"
		fmt.Fprintf(w, `{"url": "%s/release", "upload_url": "%[1]s/assets{?name,label}"}`, api)
	}
	routes.HandleFunc("POST /repos/us/pupil/releases", describe)
	routes.HandleFunc("PATCH /release", describe)
	routes.HandleFunc("POST /assets", func(w http.ResponseWriter, r *http.Request) {
		name := r.URL.Query().Get("name")
		data, err := io.ReadAll(r.Body)
		g.mu.Lock()
		defer g.mu.Unlock()
		if err != nil || !g.release.Draft || os.MkdirAll(folder, 0o755) != nil || os.WriteFile(filepath.Join(folder, name), data, 0o644) != nil {
			t.Errorf("%s arrives for the release %+v, error %v", name, g.release, err)
		}
		g.assets[name] = true
		fmt.Fprint(w, "{}")
	})
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: routes}}
	server.Start()
	t.Cleanup(server.Close)
	return g
}
