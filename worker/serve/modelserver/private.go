package modelserver

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"pupil/augment"
	"pupil/internal/base/system"
	"pupil/worker/serve"
)

// This file holds the server behind a model of the Python package, whose only client is the program that started it.

// liftLimits leaves only the limits that pupil predict has.
func (s *Service) liftLimits() {
	c := &s.Config
	s.TokensFile, c.LabelStudio, c.LabelStudioImages, c.Images = "", "", nil, serve.DefaultConfig().Images // whatever the environment has for public servers
	if !s.Chosen.Threads {
		c.Threads = min(system.Threads(), c.Images)
	}
	c.Requests, c.MaxBody, c.Pixels, c.Timeout, c.Drain, c.TeacherQueue = 4096, 1<<30, augment.MaxPhoto, time.Hour, time.Second, 1<<16
	s.Chosen.Timeout = true
}

// privateListener is a Unix socket in a folder that only its user can enter.
type privateListener struct {
	net.Listener
	folder string
}

func listenPrivately() (_ net.Listener, url string, err error) {
	const longest = 70 // the whole path of a socket has about 100 bytes at most
	parent := os.TempDir()
	if len(parent) > longest || !filepath.IsAbs(parent) {
		parent = "/tmp"
	}
	folder, err := os.MkdirTemp(parent, "pupil-")
	if err != nil {
		return nil, "", err
	}
	socket := filepath.Join(folder, "socket")
	l, err := net.Listen("unix", socket)
	if err != nil {
		return nil, "", errors.Join(err, os.Remove(folder))
	}
	return privateListener{l, folder}, "unix:" + socket, nil
}

// Close also removes the folder.
func (l privateListener) Close() error {
	return errors.Join(l.Listener.Close(), os.RemoveAll(l.folder))
}
