// Command build installs the stores ahead of the tests that need them, which then find them in the cache.
package main

import (
	"log"

	"pupil/internal/tools/teststore"
)

func main() {
	if err := teststore.Build(); err != nil {
		log.Fatal(err)
	}
}
