// Package hubref parses the names of models on the Hugging Face hub. It has no network code, so that job files can use it.
//
//	hf://OWNER/NAME[@REVISION][/PATH]
//	hf-hub:OWNER/NAME[@REVISION]                                 as timm writes it
//	https://huggingface.co/OWNER/NAME[/tree|blob|resolve/REVISION[/PATH]]
//	OWNER/NAME[@REVISION]                                        if Bare finds it to be no local path
package hubref

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// ErrOffline says that a model or one of its files is not in the cache, and that downloads are forbidden.
var ErrOffline = errors.New("offline")

// Scheme begins the canonical form of a name.
const Scheme = "hf://"

// ErrName means that an address is meant for the hub but names no model.
var ErrName = errors.New("not the name of a model on the Hugging Face hub")

// Ref names a model.
type Ref struct {
	Repo     string // OWNER/NAME
	Revision string // branch, tag or commit; "": main
	Path     string // file or folder in the repository; "": its root
}

// String is the canonical form, which Parse reads back.
func (r Ref) String() string {
	s := Scheme + r.Repo
	if r.Revision != "" {
		s += "@" + url.PathEscape(r.Revision)
	}
	if r.Path != "" {
		s += "/" + (&url.URL{Path: r.Path}).EscapedPath()
	}
	return s
}

// Pinned reports whether the revision is a commit, whose files never change.
func (r Ref) Pinned() bool { return IsCommit(r.Revision) }

var (
	commit  = regexp.MustCompile(`^[0-9a-f]{40}$`)
	element = regexp.MustCompile(`^\w([\w.-]{0,94}\w)?$`)
	prefix  = regexp.MustCompile(`^(?i)(hf://|hf[-_]hub:)|^(?i)(https?://)?(www\.)?(huggingface|hf)\.co/`)
	special = regexp.MustCompile(`^refs/(pr/\d+|convert/[\w.-]+)`) // revisions whose slashes need no escape
)

// IsCommit reports whether a revision is the full hash of a commit.
func IsCommit(revision string) bool { return commit.MatchString(revision) }

// Explicit reports whether an address can only mean the hub.
func Explicit(address string) bool { return prefix.MatchString(address) }

// localEndings are extensions that mark a name as that of a local file.
var localEndings = []string{
	".pth", ".pt", ".th", ".safetensors", ".bin", ".ckpt", ".tar", ".zip", ".h5", ".keras", ".tflite", ".onnx", ".json", ".yaml", ".yml", ".npy",
	".jpg", ".jpeg", ".png",
}

// publishers are owners whose names nobody gives a folder by chance.
var publishers = []string{"apple", "facebook", "google", "laion", "microsoft", "nvidia", "openai", "opencv", "timm"}

// Bare reports whether an address without a scheme means the hub. It must have a revision or a well-known owner, since any other may be a mistyped path,
// which the hub must not hear of, let alone answer with a stranger's model.
func Bare(address, folder string) bool {
	owner, _, _ := strings.Cut(address, "/")
	return Resembles(address, folder) && (strings.Contains(address, "@") || slices.Contains(publishers, owner))
}

// Resembles reports whether an address could be OWNER/NAME[@REVISION] rather than a path relative to a folder. It is a path if its first part exists, if it
// ends like a file, or if it ends in "student" as the result of a run does.
func Resembles(address, folder string) bool {
	if Explicit(address) || strings.HasSuffix(address, "/") {
		return false
	}
	r, err := parse(address)
	if err != nil || r.Path != "" {
		return false
	}
	owner, name, _ := strings.Cut(r.Repo, "/")
	if name == "student" || !strings.HasPrefix(address, r.Repo) || slices.Contains(localEndings, strings.ToLower(path.Ext(name))) {
		return false
	}
	_, err = os.Lstat(filepath.Join(folder, owner))
	return errors.Is(err, fs.ErrNotExist)
}

// Names reports whether an address names a model of the hub, in any spelling. Paths are relative to folder; "": the working directory.
func Names(address, folder string) bool { return Explicit(address) || Bare(address, folder) }

// Parse reads a name in any spelling. Errors wrap ErrName.
func Parse(address string) (Ref, error) {
	match := prefix.FindStringSubmatch(address)
	rest, read := address, parse
	if match != nil {
		rest = address[len(match[0]):]
		if match[1] == "" {
			read = parsePage
		}
	}
	r, err := read(rest)
	if err != nil {
		shown, _, _ := strings.Cut(address, "?") // a query may hold a token
		return Ref{}, fmt.Errorf("%.200q is %w: %w; write %sOWNER/NAME or %[4]sOWNER/NAME@REVISION", shown, ErrName, err, Scheme)
	}
	return r, nil
}

// Within reports whether an address is in canonical form and is at or below a prefix: hf://, hf://OWNER, or a name with or without a revision and a
// path.
func Within(address, prefix string) bool {
	r, err := Parse(address)
	if err != nil || !strings.HasPrefix(address, Scheme) {
		return false
	}
	owner, _, _ := strings.Cut(r.Repo, "/")
	if prefix == Scheme || strings.TrimSuffix(prefix, "/") == Scheme+owner {
		return true
	}
	p, err := Parse(prefix)
	return err == nil && p.Repo == r.Repo && (p.Revision == "" || p.Revision == r.Revision) && (p.Path == "" || strings.HasPrefix(r.Path+"/", p.Path+"/"))
}

// parse reads OWNER/NAME[@REVISION][/PATH].
func parse(text string) (Ref, error) {
	text = strings.TrimSuffix(text, "/")
	if rest, ok := strings.CutPrefix(text, "models/"); ok {
		text = rest
	}
	owner, rest, _ := strings.Cut(text, "/")
	end := strings.IndexAny(rest+"/", "@/")
	r := Ref{Repo: owner + "/" + rest[:end]}
	rest, revised := strings.CutPrefix(rest[end:], "@")
	if !revised {
		r.Path = strings.TrimPrefix(rest, "/")
		return r.checked()
	}
	if r.Revision, r.Path = cutRevision(rest); r.Revision == "" {
		return r, errors.New("no revision follows the @")
	}
	return r.checked()
}

// parsePage reads the path of a page or a download link.
func parsePage(text string) (Ref, error) {
	text = text[:strings.IndexAny(text+"?", "?#")]
	parts := append(strings.SplitN(strings.TrimSuffix(text, "/"), "/", 4), "", "", "")
	r := Ref{Repo: parts[0] + "/" + parts[1]}
	switch parts[2] {
	case "":
	case "tree", "blob", "resolve", "commit":
		r.Revision, r.Path = cutRevision(parts[3])
	default:
		_, err := r.checked()
		return r, cmp.Or(err, errors.New("it is neither a model's page nor one of its files"))
	}
	return r.checked()
}

func cutRevision(text string) (revision, path string) {
	if revision = special.FindString(text); revision != "" {
		return revision, strings.TrimPrefix(text[len(revision):], "/")
	}
	revision, path, _ = strings.Cut(text, "/")
	return revision, path
}

// checked unescapes the revision and the path, and refuses what the hub does not allow or what could leave the cache's folder.
func (r Ref) checked() (Ref, error) {
	owner, name, _ := strings.Cut(r.Repo, "/")
	switch {
	case slices.Contains([]string{"datasets", "spaces", "buckets", "kernels", "collections", "models"}, owner):
		return r, fmt.Errorf("it is one of the hub's %s pages, not a model's", owner)
	case owner == "" || name == "":
		return r, errors.New("it needs an owner and a name")
	case !element.MatchString(owner) || !element.MatchString(name) || strings.Contains(r.Repo, "--") || strings.Contains(r.Repo, ".."):
		return r, errors.New("owner and name have up to 96 letters, digits, '_', '-' and '.'")
	}
	for _, part := range []*string{&r.Revision, &r.Path} {
		text, err := url.PathUnescape(*part)
		if err != nil || text != "" && !Safe(text) {
			return r, fmt.Errorf("%.80q is not a valid revision or path", *part)
		}
		*part = text
	}
	return r, nil
}

// Safe reports whether a revision or file name cannot escape the folder that it is joined to, on any system.
func Safe(name string) bool {
	return len(name) <= 240 && name != "." && fs.ValidPath(name) &&
		!strings.ContainsFunc(name, func(r rune) bool { return unicode.IsControl(r) || r == '\\' || r == ':' })
}
