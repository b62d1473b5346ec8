package teststore

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"pupil/internal/base/system"
)

// program is a store that can be built by go install. conda-forge may have a build of it.
type program struct{ name, module, version, conda string }

var (
	versity = program{"versitygw", "github.com/versity/versitygw/cmd/versitygw", "v1.8.0", ""}
	minio   = program{"minio", "github.com/minio/minio", "v0.0.0-20260212201848-7aac2a2c5b7c", "minio-server=2025.01.20.14.49.07"}
)

// Build installs the stores that are missing, and returns the paths of all.
func Build() (paths []string, err error) {
	for _, p := range []program{versity, minio} {
		path, err := p.install()
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// install returns the path of a program. One that is missing comes from conda-forge where micromamba can get it, and is built otherwise.
func (p program) install() (string, error) {
	if p.conda == "" {
		return p.build()
	}
	path, notFetched := p.fetch()
	if notFetched == nil {
		return path, nil
	}
	path, err := p.build()
	if err != nil {
		return "", errors.Join(notFetched, err)
	}
	return path, nil
}

func (p program) fetch() (string, error) {
	folder, err := Cached(strings.ReplaceAll(p.conda, "=", "-"), []string{p.name}, func(into string) error {
		prefix := filepath.Join(into, "prefix")
		cmd := exec.Command("micromamba", "create", "--quiet", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", p.conda)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("get %s from conda-forge: %w\n%s", p.conda, err, out)
		}
		return os.Rename(filepath.Join(prefix, "bin", p.name), filepath.Join(into, p.name)) // it needs no library
	})
	return filepath.Join(folder, p.name), err
}

func (p program) build() (string, error) {
	folder, err := Cached(p.name+"-"+p.version, []string{p.name}, func(into string) error {
		cmd := exec.Command("nice", "-n", "19", "go", "install", "-gcflags=all=-l -dwarf=false", "-gcflags=std=",
			"-ldflags", "-s -w", p.module+"@"+p.version)
		// The standard library is compiled already. The rest compiles a third faster without inlining.
		cmd.Env = append(os.Environ(), "GOGC=400", "GOBIN="+into, "GOFLAGS=")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s %s: %w\n%s", p.name, p.version, err, out)
		}
		return nil
	})
	return filepath.Join(folder, p.name), err
}

// Cached returns a folder of the cache with some programs, which build writes when they are missing. Other processes that need them wait.
func Cached(name string, programs []string, build func(into string) error) (_ string, err error) {
	folder, err := cache()
	if err != nil {
		return "", err
	}
	folder = filepath.Join(folder, "tools", name)
	last := filepath.Join(folder, programs[len(programs)-1])
	if _, err := os.Stat(last); err == nil {
		return folder, nil
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return "", err
	}
	lock, err := os.Create(filepath.Join(folder, "lock"))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := system.Lock(lock, true); err != nil {
		return "", err
	}
	if _, err := os.Stat(last); err == nil {
		return folder, nil // another process has built them
	}
	made := filepath.Join(folder, "made") // each program appears whole, the last one when all are there
	if err := os.MkdirAll(made, 0o755); err != nil {
		return "", err
	}
	if err := build(made); err != nil {
		return "", err
	}
	for _, p := range programs {
		if err := os.Rename(filepath.Join(made, p), filepath.Join(folder, p)); err != nil {
			return "", err
		}
	}
	return folder, os.RemoveAll(made)
}

func cache() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache folder: %w", err)
	}
	return filepath.Join(base, "pupil"), nil
}
