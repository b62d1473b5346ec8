package weights

import (
	"path"
	"slices"
)

// faceNetwork is a published ONNX file. All take aligned faces of 112 pixels, with red first.
type faceNetwork struct {
	file, sha256 string
	centred      bool // pixels go from -1 to 1; else from 0 to 255
	licence      string
}

const insightFaceLicence = "non-commercial research only"

// faceNetworks are prepared as OpenCV's FaceRecognizerSF prepares SFace, and as InsightFace's ArcFaceONNX prepares the others.
var faceNetworks = []faceNetwork{
	{"face_recognition_sface_2021dec.onnx", "0ba9fbfa01b5270c96627c4ef784da859931e02f04419c829e83484087c34e79", false, "apache-2.0"},
	{"w600k_mbf.onnx", "9cc6e4a75f0e2bf0b1aed94578f144d15175f357bdc05e815e5c4a02b319eb4f", true, insightFaceLicence},
	{"w600k_r50.onnx", "4c06341c33c2ca1f86781dab0e829f88ad5b64be9fba56e56bc9ebdefc619e43", true, insightFaceLicence},
	{"glintr100.onnx", "4ab1d6435d639628a6f3e5008dd4f929edf4c4124b1a7169e1048f9fef534cdf", true, insightFaceLicence},
}

// faceNetworkOf finds a network by the SHA-256 of its file.
func faceNetworkOf(sum string) (_ faceNetwork, known bool) {
	if i := slices.IndexFunc(faceNetworks, func(n faceNetwork) bool { return n.sha256 == sum }); i >= 0 {
		return faceNetworks[i], true
	}
	return faceNetwork{}, false
}

// arcFaceLandmarks are where both libraries align faces to.
var arcFaceLandmarks = [][2]float64{{38.2946, 51.6963}, {73.5318, 51.5014}, {56.0252, 71.7366}, {41.5493, 92.3655}, {70.7299, 92.2041}}

func (n faceNetwork) normalize() *Normalize {
	if n.centred {
		return divided(3, 127.5)
	}
	return unscaled(3)
}

// unscaled is the normalisation that gives pixels from 0 to 255.
func unscaled(channels int) *Normalize {
	return &Normalize{Mean: make([]float64, channels), Std: slices.Repeat([]float64{1.0 / 255}, channels)}
}

// preferred narrows several files of weights to the usual network in ONNX, if they have one: the others are its quantized versions, or helpers.
func preferred(names []string) []string {
	usual := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return name != path.Join(onnxFolder, onnxFile) && !slices.ContainsFunc(faceNetworks, func(n faceNetwork) bool { return n.file == path.Base(name) })
	})
	if len(usual) == 1 {
		return usual
	}
	return names
}
