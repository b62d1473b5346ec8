package tokenizer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
)

// config holds the relevant parts of tokenizer_config.json.
type config struct {
	Class     string        `json:"tokenizer_class"`
	LowerCase bool          `json:"do_lower_case"`
	Added     map[int]token `json:"added_tokens_decoder"`
	specials
}

// specials are the tokens with a role. Those that the files leave out have no content.
type specials struct {
	Start   token `json:"bos_token"`
	End     token `json:"eos_token"`
	Pad     token `json:"pad_token"`
	Unknown token `json:"unk_token"`
}

// token is an added token: wherever its content occurs in a text, it is one token.
type token struct {
	ID         int    `json:"id"`
	Content    string `json:"content"`
	StripLeft  bool   `json:"lstrip"`     // it takes the spaces before it
	StripRight bool   `json:"rstrip"`     // and those after it
	Normalized bool   `json:"normalized"` // it is looked for in the normalised text
	SingleWord bool   `json:"single_word"`
}

// UnmarshalJSON also takes the content alone.
func (t *token) UnmarshalJSON(data []byte) error {
	if data[0] == '"' {
		return json.Unmarshal(data, &t.Content)
	}
	type fields token
	return json.Unmarshal(data, (*fields)(t))
}

func readConfig(f folder) (*config, error) {
	c := &config{LowerCase: true}
	if err := f.json(configFile, c); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if c.Added == nil { // older folders
		if err := f.json(specialsFile, &c.specials); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return c, nil
}

// added returns the configuration's added tokens, or listed if it has none, followed by the special tokens. It also sets the special tokens' ids.
func (c *config) added(listed []token, ids map[string]int, roles ...*token) ([]token, error) {
	if c.Added != nil {
		listed = nil
		for _, id := range slices.Sorted(maps.Keys(c.Added)) {
			t := c.Added[id]
			t.ID = id
			listed = append(listed, t)
		}
	}
	for _, role := range roles {
		if i := slices.IndexFunc(listed, func(t token) bool { return t.Content == role.Content }); i >= 0 {
			role.ID = listed[i].ID
		} else if id, ok := ids[role.Content]; ok {
			role.ID = id
			listed = append(listed, *role)
		} else {
			return nil, fmt.Errorf("the tokenizer's vocabulary lacks the special token %q: its files do not belong together", role.Content)
		}
	}
	for _, t := range listed {
		if t.Content == "" || t.ID < 0 || t.SingleWord {
			return nil, fmt.Errorf("the tokenizer's added token %d, %q, is not supported: it is empty, negative or single_word", t.ID, t.Content)
		}
	}
	return listed, nil
}

// fallback makes t the given token if the files have named none.
func (t *token) fallback(usual token) {
	if t.Content == "" {
		*t = usual
	}
}
