package invitation_test

import (
	"reflect"
	"strings"
	"testing"

	"pupil/internal/ops/invitation"
)

var sample = invitation.Invitation{
	Addresses: []string{"https://a.lan:7070", "https://[fd00::1]:7070"}, Fingerprint: [32]byte{1, 2, 3}, Secret: [32]byte{31: 4},
}

func TestParse(t *testing.T) {
	text := sample.Encode()
	for _, form := range []string{text, "worker join --invite " + text + "\r\n", text[:60] + "\n  " + text[60:]} {
		if got, err := invitation.Parse(form); err != nil || !reflect.DeepEqual(got, sample) {
			t.Errorf("%q: %+v, %v", form, got, err)
		}
	}
}

func TestDamageIsNoticed(t *testing.T) {
	text := sample.Encode()
	damaged := []string{
		text + "A", invitation.Invitation{}.Encode(), invitation.Invitation{Addresses: []string{"http://a.lan:7070"}}.Encode(),
		invitation.Invitation{Addresses: []string{"https://a.lan/path"}}.Encode(),
	}
	for i := range text {
		other := "A"
		if text[i] == 'A' {
			other = "B"
		}
		damaged = append(damaged, text[:i], text[:i]+other+text[i+1:])
	}
	for _, d := range damaged {
		_, err := invitation.Parse(d)
		if err == nil || !strings.Contains(err.Error(), "coordinator invite") || len(d) > 20 && strings.Contains(err.Error(), d) {
			t.Errorf("%q: %v", d, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sample.Encode())
	f.Add(invitation.Prefix + "AAAAAA")
	f.Fuzz(func(t *testing.T, text string) {
		// As an address too, to get past the checksum.
		for _, text := range []string{text, invitation.Invitation{Addresses: []string{text}}.Encode()} {
			i, err := invitation.Parse(text)
			if err != nil {
				continue
			}
			if again, err := invitation.Parse(i.Encode()); err != nil || !reflect.DeepEqual(again, i) {
				t.Errorf("%+v became %+v, %v", i, again, err)
			}
		}
	})
}
