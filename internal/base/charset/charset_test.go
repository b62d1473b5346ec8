package charset_test

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"pupil/internal/base/charset"
)

func Example() {
	text, _ := charset.Decode([]byte("caf\xe9"), "windows-1252")
	fmt.Printf("%s %s %s", charset.Unmark([]byte("\xef\xbb\xbfcat")), text, charset.Escape("caf\xe9"))
	// Output: cat café caf�E9
}

func TestDecode(t *testing.T) {
	for _, c := range []struct{ data, encoding, want, fault string }{
		{"café", "", "café", ""},
		{"\xff\xfe\xe9\x00", "", "é", ""},
		{"\xfe\xff\x00\xe9", "gbk", "é", ""},
		{"\ufeffé", "windows-1250", "é", ""},
		{"\xa3\xf3d\x9f", "windows-1250", "Łódź", ""},
		{"é\ncaf\xe9\nb", "", "", "line 2 is not UTF-8; save the file as UTF-8, or give its encoding, such as --label-encoding"},
		{"\ufeff\xe9", "utf-8", "", "line 1 is not UTF-8"},
		{"a\n\x81", "shift_jis", "", "line 2 has bytes that are invalid in shift_jis"},
		{"划痕", "gbk", "划痕", ""},
		{"Łódź", "windows-1250", "Łódź", ""},
		{"\xc3\xa8", "gbk", "猫", ""},
		{"<?xml version='1.0' encoding='GB2312'?>\xb9\xb7", "latin1", "<?xml version='1.0' encoding='GB2312'?>狗", ""},
		{`<?xml version="1.0" encoding="utf-16"?>é`, "", `<?xml version="1.0" encoding="utf-16"?>é`, ""},
		{"<?xml version='1.0' encoding='UTF-8'?>\xe9", "latin1", "<?xml version='1.0' encoding='UTF-8'?>é", ""},
		{"<?xml version='1.0' encoding='Shift_JIS'?>\x81", "", "", "correct its XML declaration"},
		{"", "klingon", "", "unknown encoding"},
	} {
		got, err := charset.Decode([]byte(c.data), c.encoding)
		if string(got) != c.want || (err == nil) != (c.fault == "") || !strings.Contains(fmt.Sprint(err), c.fault) {
			t.Errorf("%q in %q is %q, %v", c.data, c.encoding, got, err)
		}
	}
}

func TestOnlyWhatIsUsedMustBeReadable(t *testing.T) {
	text := charset.Read([]byte("5 \xb0C\ncafé\nZ\xfcrich"), "")
	lines := strings.Split(string(text.Bytes), "\n")
	if err := text.Check(lines[1]); err != nil {
		t.Error(err)
	}
	if err := text.Check(lines[1:]...); !strings.Contains(fmt.Sprint(err), "line 3 is not UTF-8") {
		t.Errorf("got %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00\xe9"))
	f.Add([]byte("caf\xe9\ré"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if text, _ := charset.Decode(data, ""); !utf8.Valid(text) || !utf8.Valid(charset.Lines(data)) {
			t.Errorf("%q does not become UTF-8", data)
		}
	})
}
