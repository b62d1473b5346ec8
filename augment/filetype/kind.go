package filetype

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
)

// HeadSize is how many first bytes of a file Recognise and Foreign want.
const HeadSize = 512

// kinds are the names of formats that are not read, by ending.
var kinds = map[string]string{
	".heic": heic, ".heif": heic, ".hif": heic, ".avif": avif, ".avifs": avif, ".jxl": jxl, ".jp2": jp2, ".j2k": jp2, ".jpx": jp2,
	".dng": raw, ".nef": raw, ".cr2": raw, ".cr3": raw, ".crw": raw, ".arw": raw, ".orf": raw, ".rw2": raw, ".raf": raw, ".pef": raw, ".srw": raw,
	".svg": "SVG", ".psd": "Photoshop", ".xcf": "GIMP", ".pdf": "PDF", ".ico": "ICO", ".dcm": "DICOM", ".tga": "TGA", ".exr": "OpenEXR",
	".mp4": video, ".mov": video, ".avi": video, ".mkv": video, ".webm": video, ".3gp": video, ".m4v": video, ".mpg": video, ".mpeg": video,
	".mts": video, ".m2ts": video, ".wmv": video, ".asf": video, ".flv": video,
	".rar": "RAR", ".7z": "7-Zip", ".zip": "zips", ".gz": "gzips", ".xlsx": "workbook", ".xls": "workbook", ".ods": "workbook",
}

const (
	heic  = "HEIC"
	avif  = "AVIF"
	jxl   = "JPEG XL"
	jp2   = "JPEG 2000"
	raw   = "raw camera"
	video = "video"
)

const convert = "convert them to JPEG or PNG with an image editor, or all at once with ImageMagick: "

// install is about formats that package heif reads where it finds a program.
const install = "install libheif-examples (ImageMagick on Windows), which lets every command except serve read them, or save them as "

// advice is what one does with files of a kind that is not read.
var advice = map[string]string{
	heic:        "HEIC images cannot be read here; " + install + "JPEG (on an iPhone, choose Settings, Camera, Formats, Most Compatible)",
	avif:        "AVIF images cannot be read here; " + install + "PNG",
	jxl:         "JPEG XL images are not supported; " + convert + "magick mogrify -format png *.jxl",
	jp2:         "JPEG 2000 images are not supported; " + convert + "magick mogrify -format png *.jp2",
	raw:         "raw camera files are not supported; export them as JPEG with the camera's software",
	video:       "videos need ffmpeg (apt, brew or winget install ffmpeg), and a command that takes them, such as pupil train or pupil predict",
	"SVG":       "SVG drawings are not supported; export them as PNG",
	"Photoshop": "Photoshop files are not supported; export them as PNG or JPEG",
	"GIMP":      "GIMP files are not supported; export them as PNG or JPEG",
	"PDF":       "PDF files are not supported; save their pages as PNG, e.g. with pdftoppm -png",
	"ICO":       "icons are not supported; save them as PNG",
	"DICOM":     "DICOM files are not supported; save them as PNG, windowed to the grey levels that matter",
	"TGA":       "TGA images are not supported; " + convert + "magick mogrify -format png *.tga",
	"OpenEXR":   "OpenEXR images are not supported; save them as PNG",
	"RAR":       "RAR archives are not supported; unpack them, or repack them as zip",
	"7-Zip":     "7-Zip archives are not supported; unpack them, or repack them as zip",
	"zips":      "zip archives among other files are not read; unpack them, or import each one separately",
	"gzips":     "individually compressed files are not read here; unpack them with gunzip",
	"workbook":  `if a spreadsheet has the labels, pass it to --labels as .xlsx or "CSV UTF-8"`,
	"zip":       "it is a zip archive, not an image; unpack it, or import it on its own",
	"gzip":      "it is compressed with gzip; unpack it",
	"pointer":   "it is a Git LFS pointer; run git lfs pull in the cloned repository, or download the file itself",
}

// Advice says of files with an ending what is to be done, since they are not read; "" where nothing is known.
func Advice(ending string) string { return advice[kinds[strings.ToLower(ending)]] }

// Foreign has the advice for the few files that often stand in an image's place: phones' photos and videos, archives, and Git LFS pointers. It is "" for others.
func Foreign(head []byte) string {
	switch {
	case hasBrands(head):
		return advice[ofBrands(head)]
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return advice["zip"]
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		return advice["gzip"]
	case Pointer(head):
		return advice["pointer"]
	}
	return ""
}

// Pointer says whether a file is what a clone without Git LFS has in place of a large one.
func Pointer(head []byte) bool { return bytes.HasPrefix(head, []byte("version https://git-lfs")) }

// Phone says whether a file is HEIC or AVIF, by its first bytes.
func Phone(head []byte) bool { return hasBrands(head) && ofBrands(head) != video }

func hasBrands(head []byte) bool { return len(head) >= 12 && string(head[4:8]) == "ftyp" }

// ofBrands distinguishes the files of ISO/IEC 14496-12: by the brands in their first box, of which the first is the major one.
func ofBrands(head []byte) string {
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
		return avif
	case has("heic", "heix", "heim", "heis", "hevc", "hevx", "mif1", "msf1"):
		return heic
	}
	return video
}

// Recognise reports whether a file starts like an image that Pupil decodes. It asks for more than a decoder would, since any file may be given.
func Recognise(head []byte) bool {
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
