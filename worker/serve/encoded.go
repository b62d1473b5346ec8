package serve

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
)

// encoded are bytes in base64, of either alphabet and with or without padding, and as browsers give them: data:image/png;base64,...
type encoded []byte

// UnmarshalJSON implements json.Unmarshaler.
func (e *encoded) UnmarshalJSON(value []byte) error {
	var text string
	if err := json.Unmarshal(value, &text); err != nil {
		return errors.New("data must be a base64 string")
	}
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "data:") {
		kind, data, ok := strings.Cut(text, ",")
		if !ok || !strings.HasSuffix(kind, ";base64") {
			return errors.New("data is a URL without base64; send data:image/png;base64,... or plain base64")
		}
		text = data
	}
	text = strings.TrimRight(strings.NewReplacer("-", "+", "_", "/", "\n", "", "\r", "", " ", "").Replace(text), "=")
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil {
		return errors.New("data is not base64")
	}
	*e = data
	return nil
}
