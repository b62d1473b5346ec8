// Package python has the tests that build the Python package's wheel, install it outside the checkout, and run pytest on it there.
package python
