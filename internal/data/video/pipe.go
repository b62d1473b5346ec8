package video

import (
	"bytes"
	"io"
	"slices"

	"pupil/augment"
	"pupil/augment/filetype"
	"pupil/internal/data/imagefile"
	"pupil/storage/archive"
)

// Sniff reports whether a pipe carries video, and returns a reader of all its bytes. ffmpeg reads too many formats to list, so video is whatever is not
// known to be something else: an archive, a single image, or a file that filetype has advice for.
func Sniff(pipe io.Reader) (all io.Reader, isVideo bool) {
	var data []byte
	var failed error
	fill := func(size int) bool {
		data = slices.Grow(data, size-len(data))
		n, err := io.ReadFull(pipe, data[len(data):size])
		data, failed = data[:len(data)+n], err
		return err == nil
	}
	more := fill(filetype.HeadSize)
	switch _, _, _, unknown := augment.Describe(data); {
	case Recognise(data):
		isVideo = true
	case filetype.Recognise(data) || unknown == nil:
		for isVideo = isSeries(data); more && !isVideo && len(data) < imagefile.MaxBytes; isVideo = isSeries(data) {
			more = fill(2 * len(data))
		}
	default:
		isVideo = len(data) > 0 && Installed() && filetype.Foreign(data) == "" && !archive.Compressed(data) && !isTar(data)
	}
	if failed == io.EOF || failed == io.ErrUnexpectedEOF { // a terminal would be read again
		return bytes.NewReader(data), isVideo
	}
	return io.MultiReader(bytes.NewReader(data), pipe), isVideo
}

func isTar(head []byte) bool { return bytes.HasPrefix(head[min(257, len(head)):], []byte("ustar")) }

// isSeries reports whether an image is followed by another of its format and size, as in MJPEG. A photo's thumbnail comes before the photo's size is
// known, and a photo with a second view or a gain map has an index of them (CIPA DC-007, or Google's container).
func isSeries(data []byte) bool {
	const magic, mostTries = 3, 64
	for at, tries := 0, 0; len(data) > magic && tries < mostTries; tries++ {
		next := bytes.Index(data[at+1:], data[:magic])
		if next < 0 {
			break
		}
		at += 1 + next
		_, width, height, err := augment.Describe(data[:at])
		if _, w, h, other := augment.Describe(data[at:]); err == nil && other == nil && w == width && h == height {
			return !bytes.Contains(data[:at], []byte("MPF\x00")) && !bytes.Contains(data[:at], []byte("Container:Directory"))
		}
	}
	return false
}
