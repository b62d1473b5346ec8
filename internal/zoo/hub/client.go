// Package hub reads models from the Hugging Face hub, through the cache that Python's huggingface_hub uses, so that both share downloads.
//
// [Client.Open] resolves a name to one commit and returns it as a read-only bucket, a [Snapshot]. Each file is downloaded when it is first read, and
// verified against the hub's hash. The cache's layout is huggingface_hub's:
//
//	models--OWNER--NAME/blobs/ETAG              SHA-256 of a large file, else git's SHA-1
//	                    refs/BRANCH             the commit
//	                    snapshots/COMMIT/FILE   link to the blob
//	                    .no_exist/COMMIT/FILE
//	.locks/models--OWNER--NAME/ETAG.lock
//
// What Pupil knows beyond that (a commit's files and licence, which files it has hashed) is in a folder of its own, and may be deleted.
package hub

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"pupil/storage/diskcache"
)

// Client says which hub is asked, and where its files are kept. FromEnvironment fills it in.
type Client struct {
	Endpoint *url.URL
	Token    string // sent to the endpoint's origin only; "": none
	Cache    string // the folder shared with Python
	State    string // Pupil's own folder
	Offline  bool

	Timeout time.Duration // for an answer about a model or a file
	Brief   time.Duration // the same, where the cache can answer instead
	Stall   time.Duration // for the next byte of a download
	Pause   time.Duration // before the first retry; it doubles
	Fresh   time.Duration // for which a branch is not resolved again

	// Need applies to resolving a name. Downloads are always Required.
	Need Need

	// Progress is told how many bytes of a large file are there, and how many it has (0: not known). It may be nil.
	Progress func(done, total int64)
}

// FromEnvironment reads the variables of huggingface_hub.
func FromEnvironment() (*Client, error) {
	endpoint, err := url.Parse(strings.TrimRight(cmp.Or(os.Getenv("HF_ENDPOINT"), "https://huggingface.co"), "/"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || endpoint.Host == "" || endpoint.RawQuery != "" {
		return nil, errors.New("HF_ENDPOINT is not a URL such as https://huggingface.co")
	}
	home := cmp.Or(folder("HF_HOME"), filepath.Join(cmp.Or(folder("XDG_CACHE_HOME"), filepath.Join(userHome(), ".cache")), "huggingface"))
	c := &Client{
		Endpoint: endpoint,
		State:    diskcache.DefaultFolder("hub"),
		Offline:  isTrue(cmp.Or(os.Getenv("HF_HUB_OFFLINE"), os.Getenv("TRANSFORMERS_OFFLINE"))),
		Timeout:  seconds("HF_HUB_ETAG_TIMEOUT", 10*time.Second),
		Brief:    2 * time.Second,
		Stall:    seconds("HF_HUB_DOWNLOAD_TIMEOUT", 30*time.Second),
		Pause:    time.Second,
		Fresh:    10 * time.Minute,
	}
	if c.Cache, err = filepath.Abs(cmp.Or(folder("HF_HUB_CACHE"), folder("HUGGINGFACE_HUB_CACHE"), filepath.Join(home, "hub"))); err != nil {
		return nil, err
	}
	if !isTrue(os.Getenv("HF_HUB_DISABLE_IMPLICIT_TOKEN")) {
		c.Token, err = token(cmp.Or(folder("HF_TOKEN_PATH"), filepath.Join(home, "token")))
	}
	return c, err
}

// token returns the token from the environment, or else from the file that `hf auth login` writes.
func token(file string) (string, error) {
	from, text := "HF_TOKEN", strings.TrimSpace(cmp.Or(os.Getenv("HF_TOKEN"), os.Getenv("HUGGING_FACE_HUB_TOKEN")))
	if text == "" {
		data, _ := readSmall(file, 1<<16) // public models need none
		from, text = file, strings.TrimSpace(string(data))
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", fmt.Errorf("%s is not a valid token: it contains spaces or other invalid characters", from)
	}
	return text, nil
}

// folder is the path in a variable, with ~ and $NAME expanded as Python does.
func folder(variable string) string {
	path := os.Expand(os.Getenv(variable), func(name string) string { return cmp.Or(os.Getenv(name), "$"+name) })
	if path == "~" || strings.HasPrefix(path, "~/") || strings.HasPrefix(path, "~"+string(filepath.Separator)) {
		return userHome() + path[1:]
	}
	return path
}

func userHome() string {
	if home, err := os.UserHomeDir(); err == nil {
		return home
	}
	return os.TempDir() // a service without a home
}

func isTrue(value string) bool {
	return slices.Contains([]string{"1", "ON", "YES", "TRUE"}, strings.ToUpper(value))
}

// seconds is a timeout of the environment. It is capped, so that no setting makes a command hang.
func seconds(variable string, otherwise time.Duration) time.Duration {
	const most = 300
	n, err := strconv.ParseInt(os.Getenv(variable), 10, 64)
	if err != nil || n <= 0 {
		return otherwise
	}
	return time.Duration(min(n, most)) * time.Second
}
