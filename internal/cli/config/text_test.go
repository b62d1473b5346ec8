package config_test

import "testing"

// TestTextIsText: a flag that takes text gets what is written, and one that takes a number the number, in every form of file.
func TestTextIsText(t *testing.T) {
	utf16 := "\xff\xfe"
	for _, c := range "run:\r\n  name: 007\r\n" {
		utf16 += string([]byte{byte(c), 0})
	}
	for yaml, want := range map[string]string{
		"run: { name: 2026-12-18 }":                   "name=2026-12-18",
		"run: { Name: 007 }":                          "name=007",
		"run: { name: 1.10 }":                         "name=1.10",
		"run: { name: yes }":                          "name=yes",
		"run: { name: True }":                         "name=True",
		"run: { name: 0x1F }":                         "name=0x1F",
		"run: { classes: [01, 1.0, 2024-01-02, no] }": "classes=[01,1.0,2024-01-02,no]",
		"run: { workers: 010 }":                       "workers=10",
		"run: { workers: 08 }":                        "workers=8",
		"run: { workers: 1e2 }":                       "workers=100",
		"{ name: &n 007, run: { <<: { name: *n } } }": "name=007",
		"# nothing":                                   "",
		"run: { share: 0.50 }":                        "share=0.5",
		"run: { detach: True }":                       "detach=true",
		"\xef\xbb\xbfrun: { name: x }":                "name=x",
		utf16:                                         "name=007",
	} {
		if got, err := start(t, yaml, "run"); err != nil || got != want {
			t.Errorf("%q: %q, %v; want %q", yaml, got, err, want)
		}
	}
	if _, err := start(t, "run: { name: caf\xe9 }", "run"); err == nil || err.Error() != "--config: program.yaml: its text cannot be read: line 1 is not UTF-8; save the file as UTF-8" {
		t.Errorf("Latin-1: %v", err)
	}
}
