package labelstudio

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// This file holds the ways in which a task names an image, and which addresses may be asked for it.

// parseAddress reads an address that the user has named. Its path ends with a slash.
func parseAddress(address string) (u *url.URL, ok bool) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" {
		return nil, false
	}
	u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+"/", ""
	return u, true
}

func origin(u *url.URL) string {
	usual := map[string]string{"http": ":80", "https": ":443"}
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), usual[u.Scheme])
}

// own reports whether a URL is one of Label Studio, which alone gets the token.
func (c *Client) own(u *url.URL) bool { return origin(u) == origin(c.base) }

// named reports whether the user allows fetching a URL.
func (c *Client) named(u *url.URL) bool {
	for _, place := range c.others {
		if origin(u) == origin(place) && strings.HasPrefix(path.Clean("/"+u.Path)+"/", place.Path) {
			return true
		}
	}
	return c.own(u)
}

// unnamed says how to allow an address. It leaves out the rest of the URL, which may have a signature.
func (c *Client) unnamed(u *url.URL, redirected bool) error {
	switch at := origin(u); {
	case u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("its URL starts with %.20q, but images are fetched only from web servers", u.Scheme+":")
	case redirected && u.Hostname() == c.base.Hostname() && u.Port() == "" && u.Scheme != c.base.Scheme:
		return fmt.Errorf("the server redirects to %.100s; give that as --label-studio", at)
	case redirected:
		return fmt.Errorf("it is redirected to %.100s, but images are fetched only from the addresses that you name; add that one with --label-studio-images, "+
			"or let Label Studio proxy its storage in place of using pre-signed URLs", at)
	default:
		return fmt.Errorf("it is at %.100s, but images are fetched only from the addresses that you name; add that one with --label-studio-images", at)
	}
}

var (
	// withScheme matches a URI. Unless it is ordinary, it is that of an object in a cloud storage, such as s3://bucket/key.
	withScheme = regexp.MustCompile(`^[a-z][a-z\d+-]+://`)
	ordinary   = regexp.MustCompile(`^(https?|ftp|file):`)

	// route matches the end of a path at which Label Studio serves files, and upload the key of an uploaded file in its own storage.
	route  = regexp.MustCompile(`(?:^|/)(data/upload/\d+/.+|data/local-files/?|storage-data/uploaded/?|(?:tasks|projects)/\d+/(?:resolve|presign)/?)$`)
	upload = regexp.MustCompile(`^/?upload/`)

	// unescaped matches what a browser tolerates in a URL, and a sign of percent with or without its digits.
	unescaped = regexp.MustCompile(`[^!-~]|%([[:xdigit:]]{2})?`)
)

// locate returns the URLs that may have an image, in the order in which to try them.
func (c *Client) locate(task int64, address string) ([]*url.URL, error) {
	at := func(path, query string) *url.URL {
		u := *c.base
		u.Path, u.RawQuery = u.Path+path, query
		return &u
	}
	if withScheme.MatchString(address) && !ordinary.MatchString(address) { // older versions have only the second route
		query := "fileuri=" + url.QueryEscape(base64.URLEncoding.EncodeToString([]byte(address)))
		return []*url.URL{at(fmt.Sprintf("tasks/%d/resolve/", task), query), at(fmt.Sprintf("tasks/%d/presign/", task), query)}, nil
	}
	u, err := c.base.Parse(unescaped.ReplaceAllStringFunc(upload.ReplaceAllString(address, "/data/upload/"), func(s string) string {
		if len(s) == 3 && s[0] == '%' {
			return s
		}
		return url.PathEscape(s)
	}))
	if err != nil {
		return nil, errors.New("its address is not a URL")
	}
	match := route.FindStringSubmatch(u.Path)
	if match == nil || c.named(u) && !c.own(u) {
		return []*url.URL{u}, nil
	}
	// Tasks may have Label Studio's public address, or lack the prefix of its paths.
	all := []*url.URL{at(match[1], u.RawQuery)}
	if key, ok := strings.CutPrefix(match[1], "data/upload/"); ok { // which may lie in a bucket
		all = append(all, at("storage-data/uploaded/", "filepath="+url.QueryEscape("upload/"+key)))
	} else if key := u.Query().Get("filepath"); upload.MatchString(key) { // or on a disk, which that route cannot serve behind nginx
		all = append(all, at(path.Join("data", key), ""))
	}
	if !c.own(u) || u.Path != all[0].Path {
		all = append(all, u)
	}
	return all, nil
}

// inline decodes an image that a task has as a URL of the scheme data.
func inline(address string) ([]byte, error) {
	kind, text, _ := strings.Cut(address, ",")
	text, err := url.PathUnescape(text)
	data := []byte(text)
	if err == nil && strings.HasSuffix(kind, ";base64") {
		data, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(text), ""), "="))
	}
	if err != nil {
		return nil, fmt.Errorf("the data in its URL is damaged: %w", err)
	}
	return data, nil
}
