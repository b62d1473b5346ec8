package filekind

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
)

// Role is what a file was given as.
type Role struct {
	noun   string
	advice string          // how to get the right file
	own    []Kind          // the kinds that the role's reader takes, or explains better
	better map[Kind]string // replaces the advice for some kinds
}

const (
	saveFeatures = "to learn from features, save them with np.save as NAME.npy, list their images in NAME.names.txt, and pass NAME.npy to --teacher " +
		"(pupil extract --out NAME.npy writes both)"
	exportAgain = "export the network as ONNX or for TensorFlow.js (in Teachable Machine: Export Model, Tensorflow.js, Download)"
	saveImages  = "save the images as PNG or JPEG files, in a folder for each class"
)

var (
	// pictures are the kinds on which package filetype advises.
	pictures  = []Kind{Empty, Text, Image, HEIC, AVIF, JPEGXL, JPEG2000, BigTIFF, Icon, Photoshop, SVG, PDF, Video, Zip, Gzip, RAR, SevenZip, WebPage, Pointer}
	documents = []Kind{Empty, Text, YAML, JSON}
	labels    = slices.Concat(documents, []Kind{Table, JSONLines, XML, YOLO, Parquet, Workbook, Zip, Tar, Gzip})
)

// The roles of the files that commands take.
var (
	AsModel = Role{
		noun: "a network's weights", advice: "give a safetensors, PyTorch or ONNX file, or a model's folder", own: []Kind{Safetensors, Torch, Zip},
		better: map[Kind]string{
			NPY: saveFeatures, NPZ: saveFeatures, MATLAB: saveFeatures, Parquet: saveFeatures, Arrow: saveFeatures, Workbook: saveFeatures,
			Table: saveFeatures, JSONLines: saveFeatures,
			HDF5:   exportAgain + "; " + saveFeatures,
			TFLite: "give the weights that it was exported from, or " + exportAgain,
			Pickle: `in Python, use torch.save(network.state_dict(), "weights.pth"); ` + saveFeatures,
			ONNX:   "named tensors are needed here, as in a safetensors or PyTorch file",
			Image:  "name the model first, and then the images",
			Video:  "name the model first, and then the video",
		},
	}
	AsImage   = Role{noun: "an image", advice: "give an image such as a JPEG or PNG, or a folder of them", own: pictures}
	AsDataset = Role{
		noun: "a set of images", advice: "give a folder or an archive of images", own: slices.Concat(pictures, labels, []Kind{Pickle}),
		better: map[Kind]string{NPY: saveImages, NPZ: saveImages, MATLAB: saveImages, HDF5: saveImages, Arrow: saveImages},
	}
	AsLabels      = Role{noun: "a file of labels", advice: "give a table such as a CSV file, an annotation tool's export, or a folder of masks", own: labels}
	AsJob         = Role{noun: "a job file", advice: "create one with pupil init IMAGES FOLDER", own: slices.Concat(documents, []Kind{Job})}
	AsSettings    = Role{noun: "a file of settings", advice: "give a YAML file whose keys are the names of flags", own: documents}
	AsSchedule    = Role{noun: "a schedule", advice: "give a YAML file with the keys seed and faults", own: documents}
	AsFolder      = Role{noun: "a folder", advice: "give the folder of the run, model, dataset or project"}
	AsFeatures    = Role{noun: "a NumPy array", advice: "write one with np.save", own: []Kind{Empty, NPY}}
	AsHead        = Role{noun: "a head", advice: "create one with pupil fit-head", own: []Kind{Head, Safetensors}}
	AsGallery     = Role{noun: "a gallery", advice: "create one with pupil enroll", own: []Kind{Gallery, Safetensors}}
	AsFaceFinder  = Role{noun: "a face finder", advice: "give YuNet's ONNX file", own: []Kind{ONNX}}
	AsInvitation  = Role{noun: "an invitation", advice: "create one with coordinator invite", own: []Kind{Empty, Text}}
	AsCertificate = Role{noun: "a certificate", advice: "give the PEM file that has BEGIN CERTIFICATE", own: []Kind{Empty, Text, Certificate}}
	AsKey         = Role{noun: "a private key", advice: "give the PEM file that has PRIVATE KEY", own: []Kind{Empty, Text, Key}}
)

// remedies are for files that may hide the right one, whatever the role.
var remedies = map[Kind]string{
	Pointer: "run git lfs pull in the cloned repository, or download the file itself",
	WebPage: "download the file from its direct address",
	Gzip:    "unpack it first", Tar: "unpack it first", RAR: "unpack it first", SevenZip: "unpack it first",
}

// uses say where a kind belongs.
var uses = map[Kind]string{
	Gallery: " (for --gallery)", Head: " (for --head)", Job: " (for pupil run)", YOLO: " (pupil train takes its folder)",
}

// Explain rewords a reader's error if the file is of a kind that does not fit its role. The new message says what the file is and what to do, and never
// quotes the content. The result still wraps err. Any other error, and nil, is returned as it is.
func Explain(err error, data []byte, as Role) error {
	if err == nil {
		return nil
	}
	kind := Of(data)
	if kind == Unknown || slices.Contains(as.own, kind) {
		return err
	}
	return &Error{fmt.Sprintf("it is %s%s, not %s; %s", kind, uses[kind], as.noun, cmp.Or(as.better[kind], remedies[kind], as.advice)), err}
}

// ExplainFile is Explain for a path, which a reworded error starts with. It leaves the error alone unless the path is that of a regular file.
func ExplainFile(err error, path string, as Role) error {
	if err == nil {
		return nil
	}
	if data, ok := ends(path); ok {
		if reworded := Explain(err, data, as); reworded != err {
			return fmt.Errorf("%s: %w", path, reworded)
		}
	}
	return err
}

// ends reads a file without its middle.
func ends(path string) (data []byte, ok bool) {
	const start = 1 << 20
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // opening a pipe could block
		return nil, false
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	data, err = io.ReadAll(io.MultiReader(io.NewSectionReader(f, 0, start), io.NewSectionReader(f, max(start, info.Size()-window), window)))
	return data, err == nil
}

// Error is an error that Explain has reworded.
type Error struct {
	message string
	cause   error
}

func (e *Error) Error() string { return e.message }

// Unwrap returns the reader's own error.
func (e *Error) Unwrap() error { return e.cause }
