// Package filekind recognises files by their content, so that a reader that was given the wrong file can say what that file is.
//
//	if err != nil {
//		return filekind.Explain(err, data, filekind.AsJob)
//	}
package filekind

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/charset"
)

// Kind is a file's format, worded to follow "it is".
type Kind string

// The kinds that Of recognises.
const (
	Unknown Kind = ""
	Empty   Kind = "empty"

	Image     Kind = "an image" // in a format that Pupil decodes
	HEIC      Kind = "a HEIC image"
	AVIF      Kind = "an AVIF image"
	JPEGXL    Kind = "a JPEG XL image"
	JPEG2000  Kind = "a JPEG 2000 image"
	BigTIFF   Kind = "a BigTIFF image"
	Icon      Kind = "an icon"
	Photoshop Kind = "a Photoshop file"
	SVG       Kind = "an SVG drawing"
	PDF       Kind = "a PDF document"
	Video     Kind = "a video"

	Zip      Kind = "a zip archive"
	Tar      Kind = "a tar archive"
	Gzip     Kind = "compressed with gzip"
	RAR      Kind = "a RAR archive"
	SevenZip Kind = "a 7-Zip archive"

	Safetensors Kind = "a safetensors file"
	Torch       Kind = "a PyTorch file"
	ONNX        Kind = "an ONNX network"
	HDF5        Kind = "an HDF5 or Keras file"
	TFLite      Kind = "a TensorFlow Lite model"
	GGUF        Kind = "a GGUF model"
	Pickle      Kind = "a Python pickle that torch.save did not write"
	Gallery     Kind = "a gallery"
	Head        Kind = "a classifier's head"

	NPY      Kind = "a NumPy array"
	NPZ      Kind = "an archive of NumPy arrays (.npz)"
	MATLAB   Kind = "a MATLAB file"
	Parquet  Kind = "a Parquet table"
	Arrow    Kind = "an Arrow table"
	SQLite   Kind = "an SQLite database"
	Workbook Kind = "an Excel workbook"

	Table       Kind = "a CSV table"
	JSON        Kind = "a JSON file"
	JSONLines   Kind = "a file of JSON lines"
	XML         Kind = "an XML file"
	YAML        Kind = "a YAML file"
	Job         Kind = "a job file"
	YOLO        Kind = "the description of a YOLO dataset"
	WebPage     Kind = "a web page"
	Pointer     Kind = "a Git LFS pointer"
	Certificate Kind = "a certificate"
	Request     Kind = "a certificate request"
	Key         Kind = "a private key"
	Text        Kind = "a text file"
)

// signatures are the bytes that a format has at a fixed offset.
var signatures = []struct {
	offset int
	magic  string
	kind   Kind
}{
	{0, "\xff\x0a", JPEGXL},
	{0, "\x00\x00\x00\x0cJXL ", JPEGXL},
	{0, "\x00\x00\x00\x0cjP  ", JPEG2000},
	{0, "\xff\x4f\xff\x51", JPEG2000},
	{0, "II+\x00", BigTIFF},
	{0, "MM\x00+", BigTIFF},
	{0, "\x00\x00\x01\x00", Icon},
	{0, "8BPS", Photoshop},
	{0, "%PDF", PDF},
	{0, "\x1a\x45\xdf\xa3", Video}, // Matroska and WebM
	{8, "AVI LIST", Video},
	{0, "\x1f\x8b", Gzip},
	{0, "Rar!", RAR},
	{0, "7z\xbc\xaf", SevenZip},
	{257, "ustar\x00", Tar},
	{257, "ustar  \x00", Tar},
	{0, "\x89HDF", HDF5},
	{4, "TFL3", TFLite},
	{0, "GGUF", GGUF},
	{2, torchMagic, Torch},
	{11, torchMagic, Torch}, // after the frame of pickle's protocol 4
	{0, "\x93NUMPY", NPY},
	{0, "MATLAB 5.0 MAT", MATLAB},
	{0, "MATLAB 7.3 MAT", MATLAB},
	{0, "PAR1", Parquet},
	{0, "ARROW1\x00", Arrow},
	{0, "SQLite format 3\x00", SQLite},
	{0, "version https://git-lfs", Pointer},
}

// torchMagic is the pickled number that starts a file of PyTorch before 1.6.
const torchMagic = "\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19"

// window is how many bytes are examined at the start of a text, and at the end of a zip archive.
const window = 32 << 10

// Of recognises a file. Its first bytes are enough for a general answer, such as Zip in place of NPZ.
func Of(data []byte) Kind {
	has := func(offset int, magic string) bool {
		return bytes.HasPrefix(data[min(offset, len(data)):], []byte(magic))
	}
	switch {
	case len(data) == 0:
		return Empty
	case IsImage(data):
		return Image
	case has(4, "\x00\x00\x00\x00{"): // the length before these bytes may look like any signature
		return ofTensors(data[8:min(uint64(len(data)), 8+binary.LittleEndian.Uint64(data))])
	case has(4, "ftyp") && len(data) >= 12:
		return ofBrands(data)
	case has(0, "PK\x03\x04"):
		return ofZip(data)
	}
	for _, s := range signatures {
		if has(s.offset, s.magic) {
			return s.kind
		}
	}
	switch {
	case len(data) > 3 && data[0] == 8 && data[1] < 32 && strings.IndexByte("\x12\x1a\x22\x28\x32\x3a", data[2]) >= 0: // ir_version and the next field
		return ONNX
	case len(data) > 2 && data[0] == 0x80 && data[1] >= 2 && data[1] <= 5:
		return Pickle
	}
	return ofText(strings.TrimSpace(string(charset.Unmark(data[:min(len(data), window)]))))
}

// ofTensors tells Pupil's own files from other safetensors by their header.
func ofTensors(header []byte) Kind {
	has := func(kind string) bool { return bytes.Contains(header, []byte(`"kind":"pupil `+kind+`"`)) }
	switch {
	case has("gallery"):
		return Gallery
	case has("head"), has("targeted head"):
		return Head
	}
	return Safetensors
}

// ofZip goes by the last names in an archive's directory, so that its cost does not grow with the archive.
func ofZip(data []byte) Kind {
	const lengthAt, nameAt = 24, 42 // in a header of the central directory, after its signature
	var names []string
	for _, header := range bytes.Split(data[max(0, len(data)-window):], []byte("PK\x01\x02"))[1:] {
		if len(header) > nameAt {
			names = append(names, string(header[nameAt:min(len(header), nameAt+int(binary.LittleEndian.Uint16(header[lengthAt:])))]))
		}
	}
	count := func(ending string) int {
		return len(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasSuffix(name, ending) }))
	}
	switch few := len(names) <= 4; { // a dataset may come with a model
	case count("/version") > 0 && bytes.Contains(data[:min(len(data), 512)], []byte("/data")):
		return Torch
	case count("xl/workbook.xml") > 0:
		return Workbook
	case len(names) > 0 && count(".npy") == len(names):
		return NPZ
	case few && count(".h5") > 0:
		return HDF5
	case few && count(".tflite") > 0:
		return TFLite
	}
	return Zip
}

// texts are tried in order.
var texts = []struct {
	pattern *regexp.Regexp
	kind    Kind
}{
	{regexp.MustCompile(`(?is)^(<\?xml.{0,500})?<svg`), SVG},
	{regexp.MustCompile(`(?i)^<(!doctype html|html)`), WebPage},
	{regexp.MustCompile(`[\x00-\x08\x0e-\x1a]`), Unknown},
	{regexp.MustCompile(`^<[?!\w]`), XML},
	{regexp.MustCompile(`(?m)^-----BEGIN CERTIFICATE-`), Certificate},
	{regexp.MustCompile(`(?m)^-----BEGIN [A-Z ]*CERTIFICATE REQUEST-`), Request},
	{regexp.MustCompile(`(?m)^-----BEGIN [A-Z ]*PRIVATE KEY-`), Key},
	{regexp.MustCompile(`^\{".*\}\r?\n\{`), JSONLines},
	{regexp.MustCompile(`^(\{\s*["}]|\[\s*[-\d"{\[\]])`), JSON},
	{regexp.MustCompile(`(?m)^dataset:\s+(\{ *)?train:`), Job},
	{regexp.MustCompile(`(?ms)^train:.*^names:|^names:.*^train:`), YOLO},
	{regexp.MustCompile(`(?m)^([ {]*["']?[\w.-]+["']? *:(\s|$)|---)`), YAML},
	{regexp.MustCompile(`^[^#\n]*[,;\t].*\n.*\S[,;\t]|^([^,\n]*,){8}`), Table},
}

func ofText(text string) Kind {
	for _, t := range texts {
		if t.pattern.MatchString(text) {
			return t.kind
		}
	}
	return Text
}
