package teststore

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"pupil/internal/ops/freeport"
)

// The keys of every store that this package starts. No real one has them.
const (
	AccessKey = "pupil-test-access"
	SecretKey = "pupil-test-secret-that-must-never-be-shown"
)

// Server is a running store.
type Server struct {
	Endpoint string // http://127.0.0.1:PORT

	client  *client.Client
	buckets atomic.Int64
}

// Versity starts versitygw over an empty folder. It ends with the test.
func Versity(t testing.TB) *Server {
	t.Helper()
	s, stop, err := StartVersity(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return s
}

// StartVersity starts a versitygw whose buckets are the subfolders of a folder. It ends with stop, or with this process.
func StartVersity(ctx context.Context, folder string) (s *Server, stop func(), err error) {
	binary, err := versity.install()
	if err != nil {
		return nil, nil, err
	}
	address, err := freeport.Address("127.0.0.1")
	if err != nil {
		return nil, nil, err
	}
	return start(ctx, address, "/", nil, versityCommand(binary, address, folder)...)
}

// VersityCommand is the command line of a versitygw whose buckets are the subfolders of a folder, for tests that start it on another host.
func VersityCommand(t testing.TB, address, folder string) []string {
	t.Helper()
	binary, err := versity.install()
	if err != nil {
		t.Fatal(err)
	}
	return versityCommand(binary, address, folder)
}

func versityCommand(binary, address, folder string) []string {
	return []string{binary, "--quiet", "--port", address, "--access", AccessKey, "--secret", SecretKey, "posix", "--disableotmp", folder}
}

// MinIO starts a MinIO server over an empty folder. It ends with the test.
func MinIO(t testing.TB) *Server {
	t.Helper()
	s, stop, err := StartMinIO(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return s
}

// StartMinIO starts a MinIO server over a folder. It ends with stop, or with this process. Its first use on a machine without micromamba builds it,
// which takes some minutes.
func StartMinIO(ctx context.Context, folder string) (s *Server, stop func(), err error) {
	binary, err := minio.install()
	if err != nil {
		return nil, nil, err
	}
	address, err := freeport.Address("127.0.0.1")
	if err != nil {
		return nil, nil, err
	}
	env := []string{"MINIO_ROOT_USER=" + AccessKey, "MINIO_ROOT_PASSWORD=" + SecretKey, "MINIO_BROWSER=off", "MINIO_UPDATE=off"}
	// The paths live and ready answer 200 while MinIO still refuses requests; cluster waits for its drives, buckets and users.
	return start(ctx, address, "/minio/health/cluster", env, binary, "server", "--quiet", "--address", address, folder)
}

// lead starts a program in the background, and kills it when standard input ends: also when the test's process dies. It outlasts a Ctrl-C.
const lead = `trap '' INT; "$@" </dev/null & p=$!; cat >/dev/null; kill -9 $p; wait $p 2>/dev/null`

func start(ctx context.Context, address, health string, env []string, command ...string) (*Server, func(), error) {
	c, err := client.New(address, &client.Options{Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: "us-east-1"})
	if err != nil {
		return nil, nil, err
	}
	cmd := exec.Command("sh", append([]string{"-c", lead, "sh"}, command...)...)
	cmd.Env = append(cmd.Environ(), env...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	life, err := cmd.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}
	stop := func() {
		life.Close()
		_ = cmd.Wait() // it was killed
	}
	s := &Server{Endpoint: "http://" + address, client: c}
	if err := s.await(ctx, health); err != nil {
		stop()
		return nil, nil, fmt.Errorf("%s: %w\n%s", command[0], err, output.String())
	}
	return s, stop, nil
}

// await returns when the server answers.
func (s *Server) await(ctx context.Context, health string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	const pause = 10 * time.Millisecond
	for tick := time.NewTicker(pause); ; {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Endpoint+health, nil)
		if err != nil {
			return err
		}
		if response, err := http.DefaultClient.Do(request); err == nil {
			response.Body.Close()
			if response.StatusCode < http.StatusInternalServerError {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("it does not answer: %w", ctx.Err())
		case <-tick.C:
		}
	}
}

// Bucket makes an empty bucket and returns its name.
func (s *Server) Bucket(t testing.TB) string {
	t.Helper()
	name := fmt.Sprintf("bucket-%d", s.buckets.Add(1))
	if err := s.MakeBucket(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	return name
}

// MakeBucket makes an empty bucket of a name.
func (s *Server) MakeBucket(ctx context.Context, name string) error {
	return s.client.MakeBucket(ctx, name, client.MakeBucketOptions{})
}

// URL makes an empty bucket and returns the s3:// URL of a prefix in it, with the store's endpoint.
func (s *Server) URL(t testing.TB, prefix string) string {
	t.Helper()
	u := url.URL{
		Scheme: "s3", Host: s.Bucket(t), Path: "/" + prefix, RawQuery: url.Values{"endpoint": {s.Endpoint}}.Encode(),
	}
	return u.String()
}

// Upload copies all files below a folder to an empty bucket, and returns their place there: the URL of the prefix to.
func (s *Server) Upload(t testing.TB, folder, to string) string {
	t.Helper()
	address := s.URL(t, to)
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	files := os.DirFS(folder)
	err = fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		_, err = s.client.PutObject(t.Context(), u.Host, path.Join(to, name), bytes.NewReader(data), int64(len(data)), client.PutObjectOptions{})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// SetEnvironment gives this process, and so those that it starts, the keys of the stores, and a cache of
// their own. It ends with the test.
func SetEnvironment(t testing.TB) {
	t.Helper()
	for _, v := range Environment() {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
	t.Setenv("PUPIL_CACHE_DIR", t.TempDir())
}

// Environment are the variables that give a program the keys.
func Environment() []string {
	return []string{"PUPIL_S3_ACCESS_KEY=" + AccessKey, "PUPIL_S3_SECRET_KEY=" + SecretKey}
}
