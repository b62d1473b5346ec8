package model

import (
	"context"
	"encoding/json"

	"pupil/internal/net/nn"
	"pupil/storage"
)

// Foreign reports whether a folder has the config.json of transformers or timm.
func Foreign(ctx context.Context, folder storage.Bucket) bool {
	var keys map[string]json.RawMessage
	data, err := storage.ReadAll(ctx, folder, nn.ConfigFile, 16<<20)
	return err == nil && json.Unmarshal(data, &keys) == nil && (keys["model_type"] != nil || keys["pretrained_cfg"] != nil)
}
