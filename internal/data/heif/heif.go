// Package heif converts HEIC and AVIF images to JPEG, or to PNG if they have an alpha channel, using an installed program. No pure Go module reads them
// reliably: the one for AVIF returns empty images for some damaged files, and has no memory limit.
package heif

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"pupil/augment"
	"pupil/augment/filetype"
	"pupil/internal/base/disk"
)

// ErrImage means that the program cannot read one image.
var ErrImage = errors.New("the image cannot be converted")

// slowest is the time limit for one conversion. A phone's photograph takes a second.
const slowest = 2 * time.Minute

// The names of the files, in a folder of their own.
const (
	input  = "in.heic"
	asJPEG = "out.jpg"
	asPNG  = "out.png"
)

const pngMagic = "\x89PNG\r\n\x1a\n"

// converter is a command that converts the input file to JPEG or PNG.
type converter struct {
	program   string
	jpeg, png []string

	// The output is already upright, but its copied EXIF data may still ask for a rotation.
	upright bool
}

var converters = []converter{
	{ // macOS
		"sips",
		[]string{"-s", "format", "jpeg", "-s", "formatOptions", "95", input, "--out", asJPEG},
		[]string{"-s", "format", "png", input, "--out", asPNG},
		false,
	},
	{"heif-dec", []string{"-q", "95", input, asJPEG}, []string{input, asPNG}, true},                     // libheif
	{"heif-convert", []string{"-q", "95", input, asJPEG}, []string{input, asPNG}, true},                 // libheif before 1.19
	{"magick", []string{input + "[0]", "-quality", "95", asJPEG}, []string{input + "[0]", asPNG}, true}, // ImageMagick 7
}

// find returns the first converter that this machine has.
func find() (c converter, path string) {
	for _, c := range converters {
		if path, err := exec.LookPath(c.program); err == nil {
			return c, path
		}
	}
	return converter{}, ""
}

// Program is the name of the program that Convert uses, or "" if there is none.
func Program() string {
	c, _ := find()
	return c.program
}

// Named reports whether a file is HEIC or AVIF by its name, and can be read here.
func Named(name string) bool { return filetype.PhoneName(name) && Program() != "" }

// Ending returns the file extension for the output of Convert.
func Ending(converted []byte) string {
	if bytes.HasPrefix(converted, []byte(pngMagic)) {
		return ".png"
	}
	return ".jpg"
}

// Convert turns a HEIC or AVIF image into a JPEG, or into a PNG if it has an alpha channel. It returns the data unchanged if it has another format, or if
// no converter is installed. Errors that concern only this image wrap ErrImage.
func Convert(ctx context.Context, data []byte) (_ []byte, err error) {
	if !filetype.Phone(data) {
		return data, nil
	}
	c, program := find()
	if program == "" {
		return data, nil
	}
	args, output, most := c.jpeg, asJPEG, augment.MaxPhoto
	p := describe(data)
	if p.alpha {
		args, output, most = c.png, asPNG, augment.MaxPixels
	}
	if p.width*p.height > uint64(most) {
		return nil, fmt.Errorf("%w: %w: %d x %d pixels; the limit is %d million: make it smaller",
			ErrImage, augment.ErrTooLarge, p.width, p.height, most/1_000_000)
	}
	folder, remove, err := disk.WorkFolder(os.TempDir())
	if err != nil {
		return nil, err
	}
	defer remove()
	if err := os.WriteFile(filepath.Join(folder, input), data, 0o600); err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, slowest)
	defer cancel()
	cmd := exec.CommandContext(within, program, args...)
	cmd.Dir, cmd.WaitDelay = folder, time.Second
	said, failure := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	made, err := result(folder, output)
	if err != nil {
		return nil, fmt.Errorf("%w: %s says %q (%w)", ErrImage, c.program, lastLine(said), errors.Join(failure, err))
	}
	switch {
	case !c.upright:
		return made, nil
	case p.alpha:
		return pngWithoutEXIF(made), nil
	}
	return withoutEXIF(made), nil
}

// result reads what was written. A file with several images gives out-1.jpg, out-2.jpg, ..., of which the first counts.
func result(folder, output string) ([]byte, error) {
	data, err := os.ReadFile(filepath.Join(folder, output))
	if errors.Is(err, os.ErrNotExist) {
		data, err = os.ReadFile(filepath.Join(folder, "out-1"+filepath.Ext(output)))
	}
	if err == nil && !bytes.HasPrefix(data, []byte(map[string]string{asJPEG: "\xff\xd8", asPNG: pngMagic}[output])) {
		err = errors.New("it produced no image")
	}
	return data, err
}

func lastLine(said []byte) []byte {
	lines := bytes.Split(bytes.TrimSpace(said), []byte("\n"))
	last := bytes.TrimSpace(lines[len(lines)-1])
	return last[:min(len(last), 200)]
}

// withoutEXIF takes the APP1 segments out of a JPEG.
func withoutEXIF(jpeg []byte) []byte {
	const app1, scan = 0xe1, 0xda
	for at := 2; at+4 <= len(jpeg) && jpeg[at] == 0xff && jpeg[at+1] != scan; {
		length := int(binary.BigEndian.Uint16(jpeg[at+2:]))
		end := at + 2 + length
		switch {
		case length < 2 || end > len(jpeg):
			return jpeg // it is damaged, as decoding will show
		case jpeg[at+1] == app1:
			jpeg = slices.Delete(jpeg, at, end)
		default:
			at = end
		}
	}
	return jpeg
}

// pngWithoutEXIF takes the chunk eXIf out of a PNG. A chunk is its length, type, data and checksum.
func pngWithoutEXIF(png []byte) []byte {
	for at := len(pngMagic); at+12 <= len(png); {
		length := uint64(binary.BigEndian.Uint32(png[at:]))
		if length > uint64(len(png)-at-12) {
			break
		}
		end := at + 12 + int(length)
		if string(png[at+4:at+8]) == "eXIf" {
			return slices.Delete(png, at, end)
		}
		at = end
	}
	return png
}
