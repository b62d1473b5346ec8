package filetype

import (
	"bytes"
	"slices"
	"strings"

	"pupil/internal/base/filekind"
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
	"BigTIFF":   "BigTIFF files are not supported; save them as TIFF or PNG",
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
	"web page":  "it is a web page, not an image, probably from a failed download",
	"pointer":   "it is a Git LFS pointer, not an image; download the files with git lfs pull",
}

// Advice says of files with an ending what is to be done, since they are not read; "" where nothing is known.
func Advice(ending string) string { return advice[kinds[strings.ToLower(ending)]] }

// Foreign says of a file that is not a supported image what it is and what is to be done; "" where its first bytes are inconclusive.
func Foreign(head []byte) string {
	head = head[:min(len(head), HeadSize)]
	switch kind := filekind.Of(head); {
	case kind == filekind.Video && hasBrands(head): // other videos can be read from a pipe
		return advice[video]
	case bytes.HasPrefix(head, []byte("PK\x03\x04")): // whatever the archive holds
		return advice["zip"]
	default:
		return advice[foreign[kind]]
	}
}

// foreign has the keys of advice for what is recognised by its content.
var foreign = map[filekind.Kind]string{
	filekind.HEIC: heic, filekind.AVIF: avif, filekind.JPEGXL: jxl, filekind.JPEG2000: jp2, filekind.BigTIFF: "BigTIFF", filekind.Icon: "ICO",
	filekind.Photoshop: "Photoshop", filekind.PDF: "PDF", filekind.SVG: "SVG", filekind.Gzip: "gzip", filekind.RAR: "RAR", filekind.SevenZip: "7-Zip",
	filekind.Pointer: "pointer", filekind.WebPage: "web page",
}

func hasBrands(head []byte) bool { return len(head) >= 12 && string(head[4:8]) == "ftyp" }

// Phone says whether a file is HEIC or AVIF, by its first bytes.
func Phone(head []byte) bool {
	return hasBrands(head) && slices.Contains([]filekind.Kind{filekind.HEIC, filekind.AVIF}, filekind.Of(head))
}

// Recognise says whether a file begins as an image that is read. It asks for more than a decoder would, since any file may be given.
func Recognise(head []byte) bool { return filekind.IsImage(head) }
