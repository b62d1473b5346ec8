package pretrained

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/progress"
	"pupil/internal/zoo/origin"
)

// Address is where torchvision's weights lie, and Mirror the variable that names another place.
const (
	Address = "https://download.pytorch.org/models/"
	Mirror  = "PUPIL_WEIGHTS_MIRROR"
)

// files are torchvision's default weights, trained on ImageNet (torchvision.models, Weights.DEFAULT), whose names end with the first
// digits of their SHA-256, and the detectors of yoloxAddress.
var files = map[string]string{
	"mobilenet_v2":       "mobilenet_v2-7ebf99e0.pth",
	"mobilenet_v3_large": "mobilenet_v3_large-5c1a4163.pth",
	"mobilenet_v3_small": "mobilenet_v3_small-047dcff4.pth",
	"resnet18":           "resnet18-f37072fd.pth",
	"resnet34":           "resnet34-b627a593.pth",
	"resnet50":           "resnet50-11ad3fa6.pth",
	"resnet101":          "resnet101-cd907fc2.pth",

	"yolox_nano": "yolox_nano.onnx",
	"yolox_tiny": "yolox_tiny.onnx",
}

// Megvii publishes YOLOX, trained on COCO, at yoloxAddress.
const (
	yoloxRelease = "0.1.1rc0"
	yoloxLicence = "apache-2.0"
	yoloxAddress = "https://github.com/Megvii-BaseDetection/YOLOX/releases/download/" + yoloxRelease + "/"
)

// yoloxSums are the SHA-256 of its files, whose names lack them.
var yoloxSums = map[string]string{
	"yolox_nano.onnx": "c789161ed43c8269fcd4e67c67eeeb4e80c622da2eb296a20bc6007bd18a0b7d",
	"yolox_tiny.onnx": "427cc366d34e27ff7a03e2899b5e3671425c262ea2291f88bb942bc1cc70b0f7",
}

// ErrUnknown says that there are no weights of a name.
var ErrUnknown = errors.New("no weights are published under that name")

// Names lists the names that Find takes, sorted.
func Names() []string { return slices.Sorted(maps.Keys(files)) }

// Known reports whether Find takes a name.
func Known(name string) bool { return files[name] != "" }

// Source describes the weights of a name. The revision of torchvision's is the start of their SHA-256, and they come without a licence.
func Source(name string) origin.Source {
	file := files[name]
	if sum, yolox := yoloxSums[file]; yolox {
		return origin.Source{Role: origin.Weights, Name: name, Revision: yoloxRelease, SHA256: sum, Licence: yoloxLicence}
	}
	digits := strings.TrimSuffix(strings.TrimPrefix(file, name+"-"), ".pth")
	return origin.Source{Role: origin.Weights, Name: "torchvision://" + name, Revision: digits, Licence: origin.Unknown}
}

// NameOf returns the name of the weights whose file has a SHA-256, or "".
func NameOf(sha256 string) string {
	for _, name := range Names() {
		if s := Source(name); strings.HasPrefix(sha256, cmp.Or(s.SHA256, s.Revision)) {
			return name
		}
	}
	return ""
}

// Progress is told how many of a file's bytes are there, and how many it has; 0: not known.
type Progress func(done, total int64)

// Lines is a Progress that says a line when a large file begins, and now and then while a download lasts.
func Lines(say func(line string)) Progress {
	var pace progress.Pace
	var size int64
	return func(done, total int64) {
		if pace.Due() || total != size && total >= 1e6 {
			say("downloading the weights: " + progress.Amount(int(done/1000), int(total/1000), "kB"))
		}
		size = total
	}
}

// Find returns the path of a file with the weights of a name, which it fetches if no cache has them. progress may be nil.
func Find(ctx context.Context, name string, progress Progress) (string, error) {
	file, ok := files[name]
	if !ok {
		return "", fmt.Errorf("%w: %q; the known names are %s", ErrUnknown, name, strings.Join(Names(), ", "))
	}
	path, err := storeOf(file).Find(ctx, file, progress)
	if err != nil {
		return "", fmt.Errorf("weights of %s: %w", name, err)
	}
	return path, nil
}

// Cached reports whether Find needs no download for a name.
func Cached(name string) bool { return storeOf(files[name]).cached(files[name]) != "" }

func storeOf(file string) *Store {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir() // a service without a home
	}
	address := Address
	if yoloxSums[file] != "" {
		address = yoloxAddress
	}
	return &Store{Folder: filepath.Join(cache, "pupil", "weights"), Others: []string{torchFolder()}, Address: cmp.Or(os.Getenv(Mirror), address)}
}

// torchFolder is where PyTorch keeps what it has fetched, by the rules of torch.hub.
func torchFolder() string {
	home := os.Getenv("TORCH_HOME")
	if home == "" {
		cache := os.Getenv("XDG_CACHE_HOME")
		if cache == "" {
			user, err := os.UserHomeDir()
			if err != nil {
				return ""
			}
			cache = filepath.Join(user, ".cache")
		}
		home = filepath.Join(cache, "torch")
	}
	return filepath.Join(home, "hub", "checkpoints")
}
