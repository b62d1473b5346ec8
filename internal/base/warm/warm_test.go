package warm_test

import (
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/base/warm"
)

func TestCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c warm.Cache
		expect := func(keys, want string) { // a digit takes so many bytes
			t.Helper()
			loaded := ""
			for _, key := range keys {
				got, err := warm.Get(&c, key, func() (rune, int64, error) {
					loaded += string(key)
					return key, int64(key - '0'), nil
				})
				if got != key || err != nil {
					t.Fatalf("%c gives %c, %v", key, got, err)
				}
			}
			if loaded != want {
				t.Errorf("of %q, %q were loaded, want %q", keys, loaded, want)
			}
		}
		release := c.Hold(5)
		expect("12199312", "129932")
		release()
		time.Sleep(warm.Linger / 2)
		release = c.Hold(2)
		time.Sleep(time.Hour)
		expect("21", "1")
		release()
		time.Sleep(2 * warm.Linger)
		expect("11", "11")
	})
}
