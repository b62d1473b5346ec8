package sidecar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/disk"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/xmp"
)

// ErrUnusable means that an existing sidecar cannot take keywords. It concerns only that one.
var ErrUnusable = errors.New("left as it is")

// Tag writes keywords to the XMP sidecars of a photo or a clip, and of its raw file; see xmp.Tag. If one of them is unusable or was corrected, none changes.
// A sidecar is replaced, not rewritten, so its other hard links keep their content.
func (x *Index) Tag(file string, keywords []string, rival func(keyword string) bool) error {
	g, err := x.Group(file)
	if err != nil {
		return err
	}
	var changed []draft
	for _, d := range g.drafts() {
		old, err := d.read()
		if err == nil {
			d.packet, err = xmp.Tag(old, keywords, rival)
		}
		if err == nil && d.from == d.path && bytes.Equal(old, d.packet) {
			continue
		}
		if err == nil && d.mode&0o200 == 0 {
			err = errors.New("it is read-only")
		}
		if err != nil {
			return fmt.Errorf("%s is %w: %w", d.from, ErrUnusable, err)
		}
		changed = append(changed, d)
	}
	for _, d := range changed {
		if err := disk.Write(d.path, d.mode, disk.Bytes(d.packet)); err != nil {
			return err
		}
		if err := x.Add(d.path); err != nil {
			return err
		}
	}
	return nil
}

// draft is a sidecar to write. A new one starts from another file's metadata, which it would otherwise hide.
type draft struct {
	path, from string
	photo      string // that it describes, if it is new
	mode       fs.FileMode
	packet     []byte
}

// drafts lists the sidecars that exist, and those to create: x.jpg.xmp for digiKam and darktable, and with a raw file x.xmp for Lightroom.
// Whoever has x.xmp already has a program that reads it, and needs no other.
func (g Group) drafts() (all []draft) {
	companions := g.Companions()
	if len(g.Peers) > 0 { // their keywords may differ
		companions = g.Own
	}
	var raws []string
	has := map[string]bool{}
	for _, suffix := range companions {
		if path := g.Stem + suffix; IsXMP(path) {
			all, has[Stem(suffix)] = append(all, draft{path: path, from: path}), true
		} else if IsRaw(path) {
			raws = append(raws, suffix)
		}
	}
	if has[""] {
		return all
	}
	shared := slices.IndexFunc(g.Shared, func(suffix string) bool { return strings.EqualFold(suffix, ".xmp") })
	for _, suffix := range append([]string{g.Main}, raws...) {
		d := draft{path: g.Stem + suffix + ".xmp", from: g.Stem + suffix, photo: g.Stem + suffix}
		if shared >= 0 {
			d.from = g.Stem + g.Shared[shared]
		}
		if !has[suffix] {
			all = append(all, d)
		}
	}
	if raws != nil {
		all = append(all, draft{path: g.Stem + ".xmp", from: g.Stem + raws[0], photo: g.Stem + raws[0]})
	}
	return all
}

// read returns the packet to start from, and sets the mode.
func (d *draft) read() (packet []byte, err error) {
	const largest = 16 << 20
	d.mode = 0o644
	if info, err := os.Stat(d.path); err == nil { // also one that the listing spells in another case
		if d.from, d.mode = d.path, info.Mode().Perm(); !info.Mode().IsRegular() {
			return nil, errors.New("it is not a file")
		}
	}
	if IsXMP(d.from) {
		if packet, err = readFirst(d.from, largest+1); len(packet) > largest {
			return nil, errors.New("it is larger than 16 MB")
		}
	}
	if err != nil || d.from == d.path {
		return packet, err
	}
	photo, err := readMetadata(d.photo)
	if err != nil {
		return nil, err
	}
	return xmp.Start(packet, photo)
}

// readMetadata returns the part of a file that has its metadata. In an image or a DNG they can be anywhere, but cameras put them first in other raw files.
func readMetadata(file string) ([]byte, error) {
	const header = 1 << 20
	head, err := readFirst(file, header)
	if whole := !IsRaw(file) || filetype.Ending(file) == ".dng"; whole && len(head) == header && (filetype.Recognise(head) || filetype.Phone(head)) {
		return readFirst(file, imagefile.MaxBytes)
	}
	return head, err
}

func readFirst(file string, bytes int64) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, bytes))
}
