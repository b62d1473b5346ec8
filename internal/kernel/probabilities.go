package kernel

import "math"

// The loss computes in float64, on matrices with a row for each sample. These functions round after each operation, in the order of
// their formulas, and give the same bits in every implementation.

// CountProducts computes sums[i, j] += sum over n of round(a[n, i] weights[i, j] b[n, j] scale), where round takes halves to the even
// neighbour: how the loss counts products of probabilities in units. a is [rows, m] and b [rows, c]; sums and weights are [m, c], and nil
// weights are 1. No product may be beyond +-2^62.
func CountProducts(rows, m, c int, a, weights, b []float64, scale float64, sums []int64) {
	const function = "CountProducts"
	checkLen(function, "a", len(a), rows*m)
	checkLen(function, "b", len(b), rows*c)
	checkLen(function, "sums", len(sums), m*c)
	if weights != nil {
		checkLen(function, "weights", len(weights), m*c)
	}
	if rows == 0 {
		return
	}
	for i := range m {
		var w []float64
		if weights != nil {
			w = weights[i*c:][:c]
		}
		countProducts(rows, a[i:], m, w, b, c, scale, sums[i*c:][:c])
	}
}

// countProductsGeneric does a row of the sums, or its last columns, from a column of a.
func countProductsGeneric(rows int, a []float64, lda int, weights, b []float64, ldb int, scale float64, sums []int64) {
	for n := range rows {
		for j, v := range b[n*ldb:][:len(sums)] {
			x := a[n*lda]
			if len(weights) > 0 {
				x *= weights[j]
			}
			sums[j] += int64(math.RoundToEven(x * v * scale))
		}
	}
}

// Multiply64 overwrites y [rows, c] by the product of a [rows, m] and b [m, c]. Sums run over the rows of b in order.
func Multiply64(rows, m, c int, a, b, y []float64) {
	const function = "Multiply64"
	checkLen(function, "a", len(a), rows*m)
	checkLen(function, "b", len(b), m*c)
	checkLen(function, "y", len(y), rows*c)
	multiply64(rows, m, c, a, b, y)
}

func multiply64Generic(rows, m, c int, a, b, y []float64) {
	clear(y[:rows*c])
	for n := range rows {
		sums, left, right := y[n*c:][:c], a[n*m:][:m], b
		for ; len(left) >= 4; left, right = left[4:], right[4*c:] {
			p0, p1, p2, p3 := left[0], left[1], left[2], left[3]
			r0, r1, r2, r3 := right[:c], right[c:][:c], right[2*c:][:c], right[3*c:][:c]
			for j, v := range sums {
				v += float64(p0 * r0[j])
				v += float64(p1 * r1[j])
				v += float64(p2 * r2[j])
				sums[j] = v + float64(p3*r3[j])
			}
		}
		for i, p := range left {
			for j, v := range right[i*c:][:c] {
				sums[j] += float64(p * v)
			}
		}
	}
}

// DivideRows overwrites y by x with each row divided by its divisor; both are [len(divisors), c], and y may be x.
func DivideRows(c int, x, divisors, y []float64) {
	checkLen("DivideRows", "x", len(x), len(divisors)*c)
	checkLen("DivideRows", "y", len(y), len(divisors)*c)
	divideRows(c, x, divisors, y)
}

func divideRowsGeneric(c int, x, divisors, y []float64) {
	for n, d := range divisors {
		row := y[n*c:][:c]
		for j, v := range x[n*c:][:c] {
			row[j] = v / d
		}
	}
}
