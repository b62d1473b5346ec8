package serve

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"strings"

	"pupil/internal/base/plural"
)

// image is an encoded image of a request.
type img struct {
	name string
	data []byte
}

// read takes the images of a request: a body of one image, a form with files, or JSON with base64.
func (s *Server) read(w http.ResponseWriter, r *http.Request) ([]img, error) {
	if err := s.limit(w, r); err != nil {
		return nil, err
	}
	kind, parameters, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	var images []img
	switch {
	case err != nil && r.Header.Get("Content-Type") != "":
		return nil, bad("the Content-Type cannot be read: %v", err)
	case kind == "multipart/form-data":
		images, err = s.form(multipart.NewReader(r.Body, parameters["boundary"]), func(string, string) error { return nil })
	case kind == "application/json":
		images, err = s.json(r.Body)
	case kind == "" || kind == "application/octet-stream" || strings.HasPrefix(kind, "image/"):
		var data []byte
		data, err = io.ReadAll(r.Body)
		images = []img{{"image", data}}
	default:
		return nil, &failure{http.StatusUnsupportedMediaType, "media_type", fmt.Sprintf("the Content-Type is %q; send image/*, "+
			"application/octet-stream, multipart/form-data or application/json", r.Header.Get("Content-Type"))}
	}
	switch {
	case err != nil:
		return nil, s.readError(err)
	case len(images) == 0:
		return nil, bad("there is no image in the request")
	}
	return images, nil
}

// limit bounds the body of a request.
func (s *Server) limit(w http.ResponseWriter, r *http.Request) error {
	if r.ContentLength > s.config.MaxBody {
		return s.tooLarge()
	}
	r.Body = http.MaxBytesReader(w, r.Body, s.config.MaxBody)
	return nil
}

func bad(format string, args ...any) error {
	return &failure{http.StatusBadRequest, "bad_request", fmt.Sprintf(format, args...)}
}

func (s *Server) tooLarge() error {
	return &failure{http.StatusRequestEntityTooLarge, "body_too_large", fmt.Sprintf("a request can have at most %d bytes", s.config.MaxBody)}
}

// readError says why a body could not be read: it is too large, too slow, or broken.
func (s *Server) readError(err error) error {
	var large *http.MaxBytesError
	var slow net.Error
	switch {
	case errors.As(err, new(*failure)):
		return err
	case errors.As(err, &large):
		return s.tooLarge()
	case errors.As(err, &slow) && slow.Timeout():
		return &failure{http.StatusRequestTimeout, "slow", fmt.Sprintf("the upload stalled for %s, or took more than %s in total", s.config.Timeout, longest*s.config.Timeout)}
	}
	return bad("the request cannot be read: %v", err)
}

// add appends an image within the limit.
func (s *Server) add(images []img, name string, data []byte) ([]img, error) {
	if len(images) == s.config.Images {
		return nil, &failure{http.StatusRequestEntityTooLarge, "too_many_images", fmt.Sprintf("a request can have at most %s",
			plural.Count(s.config.Images, "image"))}
	}
	if name == "" {
		name = fmt.Sprintf("image %d", len(images)+1)
	}
	return append(images, img{name, data}), nil
}

// form takes the files of a form, whatever their fields are called. It hands the other fields to field.
func (s *Server) form(r *multipart.Reader, field func(name, value string) error) (images []img, err error) {
	for {
		part, err := r.NextPart()
		if err == io.EOF {
			return images, nil
		}
		if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(part)
		if err != nil {
			return nil, err
		}
		if part.FileName() == "" {
			err = field(part.FormName(), string(data))
		} else {
			images, err = s.add(images, part.FileName(), data)
		}
		if err != nil {
			return nil, err
		}
	}
}

// json takes {"images": [{"name": "cat.jpg", "data": BASE64}]}.
func (s *Server) json(r io.Reader) (images []img, err error) {
	var body struct {
		Images json.RawMessage `json:"images"` // one by one, since an empty one takes many times the memory of its text
	}
	d := json.NewDecoder(r)
	d.DisallowUnknownFields()
	if err := d.Decode(&body); err != nil {
		return nil, err
	}
	if _, err := d.Token(); errors.As(err, new(*failure)) {
		return nil, err
	} else if err != io.EOF {
		return nil, bad("there is more than one JSON value")
	}
	d = json.NewDecoder(bytes.NewReader(body.Images))
	d.DisallowUnknownFields()
	if first, _ := d.Token(); first != nil && first != json.Delim('[') {
		return nil, bad(`images is not a list; send {"images": [{"name": "cat.jpg", "data": BASE64}]}`)
	}
	for d.More() {
		var image struct {
			Name string  `json:"name"`
			Data encoded `json:"data"`
		}
		if err := d.Decode(&image); err != nil {
			return nil, err
		}
		if images, err = s.add(images, image.Name, image.Data); err != nil {
			return nil, err
		}
	}
	return images, nil
}
