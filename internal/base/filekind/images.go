package filekind

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// ofBrands distinguishes the files of ISO/IEC 14496-12: by the brands in their first box, of which the first is the major one.
func ofBrands(head []byte) Kind {
	end := min(uint64(binary.BigEndian.Uint32(head)), uint64(len(head)))
	var brands []string
	for at := uint64(8); at+4 <= end; at += 4 {
		if at != 12 { // the version
			brands = append(brands, string(head[at:at+4]))
		}
	}
	has := func(known ...string) bool {
		return slices.ContainsFunc(brands, func(b string) bool { return slices.Contains(known, b) })
	}
	switch {
	case has("avif", "avis"):
		return AVIF
	case has("heic", "heix", "heim", "heis", "hevc", "hevx", "mif1", "msf1"):
		return HEIC
	}
	return Video
}

// IsImage reports whether a file starts like an image that Pupil decodes. It asks for more than a decoder would, since any file may be given.
func IsImage(head []byte) bool {
	has := func(prefix string) bool { return bytes.HasPrefix(head, []byte(prefix)) }
	switch {
	case has("\x89PNG\r\n\x1a\n"), has("\xff\xd8\xff"), has("GIF87a"), has("GIF89a"), has("II*\x00"), has("MM\x00*"):
		return true
	case has("RIFF"):
		return len(head) >= 15 && string(head[8:15]) == "WEBPVP8"
	case has("BM"): // two reserved words of 0, and the size of a header that there is
		return len(head) >= 18 && binary.LittleEndian.Uint32(head[6:]) == 0 &&
			slices.Contains([]uint32{12, 40, 52, 56, 64, 108, 124}, binary.LittleEndian.Uint32(head[14:]))
	case has("P2"), has("P3"), has("P5"), has("P6"):
		rest := bytes.TrimLeft(head[2:], " \t\r\n")
		return len(rest) > 0 && len(rest) < len(head)-2 && (rest[0] == '#' || rest[0] >= '1' && rest[0] <= '9')
	}
	return false
}
