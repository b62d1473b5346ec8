package serve_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/served"
	"pupil/storage/storagetest"
)

// as returns the files that a new token with a role reaches.
func (c *cluster3) as(role cluster.Role) *served.Client {
	token, err := c.client.AddToken(c.t.Context(), api.Token{Name: string(role), Role: role})
	if err != nil {
		c.t.Fatal(err)
	}
	client, err := api.NewClient(api.Config{Addresses: []string{"http://" + c.nodes[0].config.Listen}, Token: token.Secret})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	return client.Files()
}

func TestServedStorageIsABucket(t *testing.T) {
	t.Parallel()
	b := newCluster(t, 1).as(cluster.Admin).Bucket(served.FilesPath)
	opened := 0
	storagetest.Run(t, func(*testing.T) storage.Bucket {
		opened++
		return storage.Prefix(b, fmt.Sprint(opened))
	})
}

func TestFileRules(t *testing.T) {
	t.Parallel()
	c, outside := newCluster(t, 1), t.TempDir()
	node := c.nodes[0]
	node.end()
	root := filepath.Dir(node.config.Folder) // so the coordinator's own folder is in the storage
	node.config.Storage, node.config.MaxUpload, node.config.Private = system.FileURL(root), 10, []string{filepath.Join(root, "token")}
	c.up(node)
	for _, file := range []string{filepath.Join(outside, "secret"), filepath.Join(root, "token"), filepath.Join(root, "one/run.json"), filepath.Join(root, "one/answers")} {
		testfile.Write(t, file, []byte("text"))
	}
	if err := os.Symlink(outside, filepath.Join(root, "link")); err != nil {
		t.Fatal(err)
	}
	own := filepath.Base(node.config.Folder) + "/raft/anything"
	live := api.Submission{Run: "live"}
	text := `{name: live, dataset: {train: "` + node.config.Storage + `/@inputs/packed"}, pack: {images: "file:///photos"}}`
	var err error
	if live.Spec, err = job.Decode([]byte(text), "job.yaml", nil); err == nil {
		_, err = c.client.Submit(t.Context(), live)
	}
	if err != nil {
		t.Fatal(err)
	}
	clients := map[cluster.Role]*served.Client{}
	for _, role := range cluster.Roles() {
		clients[role] = c.as(role)
	}
	did := map[string]map[cluster.Role]bool{"GET": {}, "PUT": {}, "DELETE": {}, "RESULT": {}}
	for _, x := range []struct {
		role    cluster.Role
		request string
		want    error
	}{
		{cluster.Viewer, "PUT @inputs/a", served.ErrDenied},
		{cluster.Viewer, "DELETE one/answers", served.ErrDenied},
		{cluster.Viewer, "GET one/run.json", served.ErrDenied},
		{cluster.Viewer, "RESULT run.json", served.ErrDenied},
		{cluster.Submitter, "PUT @inputs/a", nil},
		{cluster.Submitter, "PUT features/a", nil},
		{cluster.Submitter, "PUT @inputs/much-too-long", served.ErrTooLarge},
		{cluster.Submitter, "PUT one/run.json", served.ErrDenied},
		{cluster.Submitter, "DELETE @inputs/a", served.ErrDenied},
		{cluster.Submitter, "RESULT run.json", nil},
		{cluster.Submitter, "RESULT answers", served.ErrDenied},
		{cluster.Joiner, "GET one/run.json", nil},
		{cluster.Joiner, "PUT live/a", nil},
		{cluster.Joiner, "DELETE live/a", nil},
		{cluster.Joiner, "PUT @inputs/packed/a", nil},
		{cluster.Joiner, "DELETE @inputs/packed/a", nil},
		{cluster.Joiner, "DELETE @inputs/probe-w-1", nil},
		{cluster.Joiner, "PUT @inputs/probe-w", served.ErrDenied}, // it is not empty
		{cluster.Joiner, "PUT live/run.json", served.ErrDenied},
		{cluster.Joiner, "PUT live/models/init/a", served.ErrDenied},
		{cluster.Joiner, "PUT lively/a", served.ErrDenied},
		{cluster.Joiner, "PUT one/a", served.ErrDenied},
		{cluster.Joiner, "DELETE one/answers", served.ErrDenied},
		{cluster.Joiner, "PUT @inputs/b", served.ErrDenied},
		{cluster.Joiner, "DELETE @inputs/a", served.ErrDenied},
		{cluster.Joiner, "PUT features/b", served.ErrDenied},
		{cluster.Admin, "PUT one/a", nil},
		{cluster.Admin, "DELETE one/a", nil},
		{cluster.Admin, "GET token", served.ErrDenied},
		{cluster.Admin, "GET " + own, served.ErrDenied},
		{cluster.Admin, "PUT " + own, served.ErrDenied},
		{cluster.Admin, "GET link/secret", served.ErrDenied},
		{cluster.Admin, "PUT link/new", served.ErrDenied},
		{cluster.Admin, "DELETE link/secret", served.ErrDenied},
	} {
		var err error
		switch b, key := clients[x.role].Bucket(served.FilesPath), strings.Fields(x.request)[1]; strings.Fields(x.request)[0] {
		case "GET":
			_, err = storage.ReadAll(t.Context(), b, key, 10)
		case "PUT":
			err = storage.WriteAll(t.Context(), b, key, []byte(filepath.Base(key)))
		case "DELETE":
			err = b.Delete(t.Context(), key)
		case "RESULT":
			_, err = storage.ReadAll(t.Context(), clients[x.role].Bucket("/v1/runs/one/results"), key, 10)
		}
		if !errors.Is(err, x.want) {
			t.Errorf("%s as %s: %v, want %v", x.request, x.role, err, x.want)
		} else if err == nil {
			did[strings.Fields(x.request)[0]][x.role] = true
		}
	}
	for _, method := range []string{"PUT", "DELETE"} { // TestRoles has the other routes
		for role, may := range documented(t, method+" "+served.FilesPath) {
			if did[method][role] != may {
				t.Errorf("the table of roles in docs/security.md is wrong about %s as %s", method, role)
			}
		}
	}
	listed, err := clients[cluster.Admin].Bucket(served.FilesPath).List(t.Context(), "")
	if err != nil || len(listed) != 5 {
		t.Errorf("it lists %v, %v; want the runs' three files and two uploads", listed, err)
	}
	for _, path := range []string{"/v1/files/..%2Fsecret", "/v1/files/%2e%2e/secret", "/v1/files?prefix=../", "/v1/runs/..%2F/results/run.json"} {
		if status, said := request(t, http.MethodGet, "http://"+node.config.Listen+path, token); status != http.StatusBadRequest {
			t.Errorf("%s: status %d, %+v", path, status, said)
		}
	}
}

func TestSeveralCoordinatorsServeNoWorkers(t *testing.T) {
	t.Parallel()
	files := newCluster(t, 3).as(cluster.Joiner)
	info, err := files.Storage(t.Context())
	if err != nil || info.Served {
		t.Fatalf("%+v, %v", info, err)
	}
	if _, err := files.Bucket(served.FilesPath).List(t.Context(), ""); !errors.Is(err, served.ErrDenied) {
		t.Errorf("error %v", err)
	}
}
