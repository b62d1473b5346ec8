// Package video reads the frames of clips and streams through an installed ffmpeg, version 4 or newer.
//
// [Input.Frames] gives frames at a steady rate, for predictions. [Sample] chooses those of a clip that are worth training on, and [FrameName] names
// them so that their clip is still known in a packed dataset.
package video

import (
	"bytes"
	"errors"
	"io"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/storage/location"
)

var (
	// ErrMissing means that ffmpeg is not installed.
	ErrMissing = errors.New("video needs ffmpeg on the PATH: apt install ffmpeg, brew install ffmpeg, or winget install ffmpeg")
	// ErrUnreadable means that an input gave no frame.
	ErrUnreadable = errors.New("the video cannot be read")
	// ErrDamaged follows the last frame of an input in which ffmpeg found faults.
	ErrDamaged = errors.New("the video is damaged or cut short")
	// ErrStalled means that an input has neither ended nor given a frame for a long time.
	ErrStalled = errors.New("the video has stalled")
)

const program = "ffmpeg"

// Installed reports whether video can be read on this machine.
func Installed() bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// Named reports whether a file is a clip by its name, and is not hidden.
func Named(name string) bool {
	return filetype.Advice(filetype.Ending(name)) == filetype.Advice(".mp4") && !filetype.Leftover(path.Base(name))
}

// Recognise reports whether the first filetype.HeadSize bytes of a file are those of a video.
func Recognise(head []byte) bool {
	at := func(offset int, magic string) bool {
		return bytes.HasPrefix(head[min(offset, len(head)):], []byte(magic))
	}
	const packet = 188 // of MPEG-TS
	switch {
	case filetype.Recognise(head), filetype.Phone(head), at(257, "ustar"), at(4, "ftypcrx "): // the last is Canon's raw format
		return false
	case at(4, "ftyp"), at(0, "RIFF") && at(8, "AVI "), at(0, "G") && at(packet, "G") && at(2*packet, "G"):
		return true
	}
	const matroska, mpeg, asf = "\x1a\x45\xdf\xa3", "\x00\x00\x01\xba", "\x30\x26\xb2\x75"
	return slices.ContainsFunc([]string{matroska, mpeg, asf, "FLV\x01", "YUV4MPEG2 ", "nut/multimedia"}, func(magic string) bool { return at(0, magic) })
}

// containers are the demuxers that ffmpeg may use. It goes by content, and would otherwise follow a playlist named clip.mp4 to other files and URLs.
const containers = "mov,avi,matroska,mpegts,mpeg,mpegvideo,asf,flv,live_flv,nut,yuv4mpegpipe,h264,hevc,m4v"

// Input is a clip or a stream.
type Input struct {
	address            string // for ffmpeg
	protocols, formats string // that it may use; "": any
	stdin              io.Reader
	trust              Trust
	stream             bool // it may be live
}

// File is a clip on this machine, whatever its name looks like.
func File(name string) Input {
	return Input{address: "file:" + name, protocols: "file", formats: containers}
}

// Pipe is a stream that is read from r, once. It can have any format, since a playlist in it has no protocol to follow.
func Pipe(r io.Reader) Input {
	return Input{address: "pipe:0", protocols: "pipe", stdin: r, stream: true}
}

const schemes = "http,https,rtsp,rtsps,rtmp,rtmps,srt,tcp,udp"

// IsURL reports whether an address has the scheme of a stream.
func IsURL(address string) bool {
	scheme, _, ok := strings.Cut(address, "://")
	return ok && slices.Contains(strings.Split(schemes, ","), scheme)
}

// URL is a stream on the network. It can be a playlist only if its name says so, and never leads to a local file.
func URL(address string, trust Trust) Input {
	name, _, _ := strings.Cut(address, "?")
	in := Input{address: address, protocols: schemes + ",tls,rtp,crypto,httpproxy", formats: containers + ",rtsp,mpjpeg", trust: trust, stream: true}
	if filetype.Ending(name) == ".m3u8" {
		in.formats += ",hls,aac"
	}
	return in
}

var (
	// userinfo reaches to the last @, since people paste passwords without escaping them.
	userinfo = regexp.MustCompile(`://.*@`)
	// Some cameras take their password in the path.
	passwordInPath = regexp.MustCompile(`(?i)(pass(word|wd)?|pwd|token)=[^&/?]*`)
	anyURL         = regexp.MustCompile(`\w+://\S+`)
)

// Redact returns a stream's URL without its secrets.
func Redact(address string) string {
	return passwordInPath.ReplaceAllString(location.Redact(userinfo.ReplaceAllString(address, "://user@")), "$1=(hidden)")
}
