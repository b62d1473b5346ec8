package tflite

import (
	"archive/zip"
	"bytes"
	"hash/crc32"
	"slices"

	flatbuffers "github.com/google/flatbuffers/go"

	"pupil/internal/net/encode"
)

// MediaPipe and the Task Library read a second flatbuffer inside the file. Its numbers and the order of its fields are those of metadata_schema.fbs.
const (
	metadataKey    = "TFLITE_METADATA"
	metadataName   = "M001"
	metadataParser = "1.0.0" // the oldest that knows all fields

	featureProperties, imageProperties, boxProperties byte = 1, 2, 3 // of the union ContentProperties
	normalizationOptions, thresholdingOptions         byte = 1, 3    // of the union ProcessUnitOptions
	rgb, grayscale                                    int8 = 1, 2
	tensorAxisLabels, tensorValueLabels               int8 = 2, 3
	boundaries                                        int8 = 1 // a BoundingBoxType

	labelsFile = "labels.txt"
)

// modelMetadata describes the input, and the outputs of some names. The file normalises pixels itself, so their mean is 0 and their deviation 1.
func (w *writer) modelMetadata(outputs []string) []byte {
	f := &flatFile{Builder: flatbuffers.NewBuilder(1 << 10)}
	list := func(tables ...flatbuffers.UOffsetT) flatbuffers.UOffsetT { return f.CreateVectorOfTables(tables) }
	colours := rgb
	if w.net.Values[0].C == 1 && !w.RGB {
		colours = grayscale
	}
	input := f.table(f.CreateString(encode.Images), nil, nil, f.table(imageProperties, f.table(colours)),
		list(f.table(normalizationOptions, f.table(f.reals(0), f.reals(1)))), f.table(f.reals(255), f.reals(0)))
	var described []flatbuffers.UOffsetT
	for _, name := range outputs {
		if d := w.Map.Detector; d != nil {
			described = append(described, f.detectorOutput(name, d.Threshold))
			continue
		}
		var files any
		if (name == encode.Probabilities || name == encode.Scores) && w.Labels != nil {
			files = list(f.table(f.CreateString(labelsFile), nil, tensorAxisLabels))
		}
		described = append(described, f.table(f.CreateString(name), nil, nil, f.table(featureProperties, f.table()), nil, nil, files))
	}
	graph := f.table(nil, nil, list(input), list(described...))
	var licence any
	if w.Licence != "" {
		licence = f.CreateString(w.Licence)
	}
	root := f.table(f.CreateString("student"), f.CreateString(w.Description), nil, list(graph), nil, licence, nil, f.CreateString(metadataParser))
	f.FinishWithFileIdentifier(root, []byte(metadataName))
	return f.FinishedBytes()
}

// detectorOutput describes an output of a file for boxes, by the name that MediaPipe's ObjectDetector looks for.
func (f *flatFile) detectorOutput(name string, threshold float32) flatbuffers.UOffsetT {
	one := func(table flatbuffers.UOffsetT) any { return f.CreateVectorOfTables([]flatbuffers.UOffsetT{table}) }
	var units, files any
	content := f.table(featureProperties, f.table())
	switch name {
	case encode.Boxes:
		name, content = "location", f.table(boxProperties, f.table(f.integers(1, 0, 3, 2), boundaries)) // where x0, y0, x1 and y1 are
	case encode.Classes:
		name, files = "category", one(f.table(f.CreateString(labelsFile), nil, tensorValueLabels))
	case encode.Scores:
		name, units = "score", one(f.table(thresholdingOptions, f.table(threshold)))
	case encode.Count:
		name = "number of detections"
	}
	return f.table(f.CreateString(name), nil, nil, content, units, nil, files)
}

// withLabels appends the zip archive in which the metadata's files are looked for. They are used in place, so they must not be compressed.
func withLabels(model, labels []byte) ([]byte, error) {
	file := bytes.NewBuffer(slices.Clip(model))
	archive := zip.NewWriter(file)
	archive.SetOffset(int64(len(model)))
	entry, err := archive.CreateRaw(&zip.FileHeader{
		Name: labelsFile, Method: zip.Store, CRC32: crc32.ChecksumIEEE(labels), CompressedSize64: uint64(len(labels)), UncompressedSize64: uint64(len(labels)),
	})
	if err == nil {
		_, err = entry.Write(labels)
	}
	if err == nil {
		err = archive.Close()
	}
	return file.Bytes(), err
}
