package weights

import (
	"fmt"
	"slices"
	"strings"

	"pupil/storage/safetensors"
)

// StandInMetadata is the key of Model.StandIn in an exported file.
const StandInMetadata = "pupil.teacher"

// studentMetadata is a key that every exported file has.
const studentMetadata = "pupil.student"

var errOneWay = fmt.Errorf("%w: this export is folded, or from an older version; give the student's folder, or export it again without --fold", ErrUnknown)

// isOneWay recognises an export of a convolutional network that cannot be opened: it has lost its batch norms, or has a detector but no description.
func isOneWay(f *safetensors.File) bool {
	_, detector := f.Lookup("novelty.basis")
	folded := !slices.ContainsFunc(f.Tensors, func(t safetensors.Tensor) bool { return strings.HasSuffix(t.Name, ".running_mean") })
	return isOwnExport(f) && f.Metadata[ConfigMetadata] == "" && (folded || detector)
}

func isOwnExport(f *safetensors.File) bool { return f.Metadata[studentMetadata] != "" }

// detach takes out of a file of pupil export what is not part of the network; nil: there is nothing.
func detach(f *safetensors.File) *safetensors.File {
	if !isOwnExport(f) || f.Metadata[ConfigMetadata] == "" {
		return nil
	}
	attached := &safetensors.File{Metadata: f.Metadata}
	f.Tensors = slices.DeleteFunc(f.Tensors, func(t safetensors.Tensor) bool {
		extra := t.Name == "novelty.basis" || f.Metadata["pupil.classifier"] == "head" && (t.Name == "head.weight" || t.Name == "head.bias")
		if extra {
			attached.Tensors = append(attached.Tensors, t)
		}
		return extra
	})
	if attached.Tensors == nil && f.Metadata["pupil.calibration"] == "" && f.Metadata["pupil.confidence"] == "" {
		return nil
	}
	return attached
}
