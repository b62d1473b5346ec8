package filetype

import (
	"path"
	"slices"
	"strings"
)

// Endings are those of images that are read, in lower case.
var Endings = []string{
	".png", ".jpg", ".jpeg", ".gif", ".bmp", ".tif", ".tiff", ".webp", ".ppm", ".pgm", ".pnm", ".jfif", ".jpe", ".jif", ".jfi", ".pjpeg",
	".pjp", ".apng", ".dib",
}

// Picture reports whether a file has the extension of a supported image format, and is not a hidden or leftover file.
func Picture(name string) bool {
	return slices.Contains(Endings, Ending(name)) && !Leftover(path.Base(name))
}

// PhoneName says whether a name ends as that of a HEIC or AVIF image, and is not hidden.
func PhoneName(name string) bool {
	kind := kinds[Ending(name)]
	return (kind == heic || kind == avif) && !Leftover(path.Base(name))
}

// Ending is what a name ends in, in lower case with its dot; "" for none.
func Ending(name string) string {
	base := path.Base(name)
	ending := path.Ext(base)
	if ending == base || strings.Contains(ending, " ") { // "3. Anna at the sea" has none
		return ""
	}
	return strings.ToLower(ending)
}

// leftovers are files and folders that systems and their programs make next to images: thumbnails, indexes, bins. In lower case.
var leftovers = []string{
	"@eadir", "@recycle", "#recycle", "#snapshot", "$recycle.bin", "recycler", "system volume information", "lost+found", "__macosx",
	"thumbs.db", "ehthumbs.db", "ehthumbs_vista.db", "desktop.ini", "picasa.ini", "icon\r",
}

// Leftover says whether a file or folder is not the user's own: hidden, or made by a system for itself. name has one element.
func Leftover(name string) bool {
	return strings.HasPrefix(name, ".") || slices.Contains(leftovers, strings.ToLower(name))
}

// Within says whether a path has an element that is a Leftover.
func Within(name string) bool { return slices.ContainsFunc(strings.Split(name, "/"), Leftover) }

// Opaque says whether the first bytes of a file must reveal whether it is an image, since its name does not.
func Opaque(name string) bool {
	ending := Ending(name)
	return !slices.Contains(Endings, ending) && !slices.Contains(others, ending) && advice[kinds[ending]] == ""
}

// others are endings of files that are no images. Their first bytes are not looked at.
var others = strings.Fields(`.txt .csv .tsv .json .jsonl .ndjson .xml .yaml .yml .toml .ini .cfg .conf .md .rst .html .htm .css .js .ts .py .ipynb .go
	.c .h .cpp .java .m .r .sh .bat .ps1 .log .cls .class .doc .docx .odt .rtf .xls .xlsx .ods .ppt .pptx .mp3 .wav .flac .m4a .ogg .aac .exe .dll
	.so .o .a .npy .npz .mat .h5 .hdf5 .pkl .pickle .pt .pth .ckpt .onnx .safetensors .bin .db .sqlite .parquet .arrow .tfrecord .lmdb .mdb .ttf
	.otf .xmp .aae .thm .lnk .url .torrent .sha256 .md5 .crc .sig .tar .tgz .tbz2 .txz .tzst .zip`)
