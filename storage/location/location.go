// Package location splits, joins and shows the URLs of buckets. It links no kind of bucket, and leaves it to package buckets to open one.
package location

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/system"
)

// shown are the parameters of an S3 bucket's URL. None of these is a secret.
var shown = strings.Fields("endpoint region path_style ca credentials credentials_file profile sts")

// Redact returns a URL that can be shown: without user and password, and without the values of
// parameters that package s3 does not know.
func Redact(address string) string {
	if !isURL(address) {
		return address // a path, in which no character means anything
	}
	u, err := url.Parse(address)
	if err != nil {
		scheme, _, _ := strings.Cut(address, "://")
		return scheme + "://(invalid URL)"
	}
	if u.User != nil {
		u.User = url.User("(hidden)")
	}
	if u.RawQuery != "" {
		query, _ := url.ParseQuery(u.RawQuery) // what cannot be read is left out
		for name, values := range query {
			if !slices.Contains(shown, name) || strings.Contains(strings.Join(values, ""), "@") { // an address with a password
				query[name] = []string{"(hidden)"}
			}
		}
		u.RawQuery = query.Encode()
	}
	if text, err := url.PathUnescape(u.String()); err == nil {
		return text
	}
	return u.String()
}

// Parse is url.Parse with errors that show no secret. They lack the address, which the caller adds.
func Parse(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err == nil {
		return u, nil
	}
	if err = errors.Unwrap(err); strings.Contains(err.Error(), "@") || strings.Contains(address, "@") {
		return nil, errors.New("the URL is not valid") // the message may quote a part of a password
	}
	return nil, err
}

// Split cuts the URL of an object into that of a bucket and the object's key in it, which is the last element of the path.
// The bucket's URL has the parameters. The key is "" where the path has no element.
func Split(address string) (bucket, key string, err error) {
	u, err := Parse(address)
	if err != nil {
		return "", "", fmt.Errorf("open storage %q: %w", Redact(address), err)
	}
	parent, key := path.Split(u.Path)
	u.Path, u.RawPath = strings.TrimSuffix(parent, "/"), ""
	if u.Host == "" {
		u.Path = parent // the root of a file system keeps its slash
	}
	return u.String(), key, nil
}

// Join is the URL of a place of a name below that of another one, with the same parameters.
func Join(address, name string) (string, error) {
	u, err := Parse(address)
	if err != nil {
		return "", fmt.Errorf("storage %q: %w", Redact(address), err)
	}
	joined := u.JoinPath(name)
	if u.Scheme == "file" && strings.HasPrefix(u.Path, "//") { // a Windows share, whose second slash JoinPath drops
		joined.Path = "/" + joined.Path
	}
	return joined.String(), nil
}

// Local reports whether a URL names a place on this machine.
func Local(address string) bool {
	return strings.HasPrefix(address, "file:") && Mounted(address) == nil
}

// LocalPath returns the path of a URL that is [Local], or else "".
func LocalPath(address string) string {
	if u, err := url.Parse(address); err == nil && Local(address) {
		return filepath.Clean(system.FilePath(u.Path))
	}
	return ""
}

// FromPath returns the URL of a folder given as a path, made absolute from the working directory. An argument that is
// a URL already is returned as it is. It lets a user write either.
func FromPath(path string) (string, error) {
	if path == "" {
		return "", errors.New("the path is empty")
	}
	if isURL(path) {
		return path, nil
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("make %s absolute: %w", path, err)
	}
	return system.FileURL(abs), nil
}

// Below is the place of a name below another place, which a user gave as a path or a URL, in the same form.
func Below(place, name string) (string, error) {
	if isURL(place) {
		return Join(place, name)
	}
	return filepath.Join(place, name), nil
}

// isURL distinguishes a URL from a path.
func isURL(place string) bool {
	scheme, _, ok := strings.Cut(place, "://")
	return ok && !strings.ContainsAny(scheme, "/.")
}
