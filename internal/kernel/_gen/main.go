// Command gen writes the assembly of the packages kernel and transformer, and its Go declarations; `go generate` in each runs it.
// Each function's comment in the *_generic.go files says what it computes; the names here are those with AVX2
// or AVX512 for Generic.
package main

import (
	"flag"
	"log"

	. "github.com/mmcloughlin/avo/build"
)

func main() {
	flag.Parse()
	ConstraintExpr("amd64,!noasm")
	if flag.Lookup("pkg").Value.String() == "transformer" {
		transformer()
	} else {
		kernel()
	}
	Generate()
	if err := encodeVNNI(flag.Lookup("out").Value.String()); err != nil {
		log.Fatal(err)
	}
}

// kernel emits the functions of package kernel.
func kernel() {
	makeMasks()
	products()
	wide(products)
	wide(multiplyMatrix)
	wide(multiplyTransposed)
	int8Products()
	transpose()
	touch()
	stream()
	bands()
	wide(bands)
	activate()
	activateBackward()
	norms()
	wide(norms)
	sumRows()
	dotRows()
	elementwise("add", VADDPS)
	elementwise("multiply", VMULPS)
	maximum()
	maximumAt()
	toFixed32()
	addFixed32()
	fromFixed32()
	toFixed16()
	addFixed16()
	fromFixed16()
	makeTables24()
	packFixed24()
	addFixed24()
	unpackFixed24()
	countProducts()
	multiply64()
	divideRows()
	computeScores()
	fromHalf()
	logs()
	exps()
	adamW()
	momentum()
	pixels()
	jpeg()
	multiplyRow()
	largestFixed32()
	sumSquares()
	copyPanels()
	roundScaled()
	scaleIntegers()
	interpolate()
	collect()
}

// bands are those of depthwise convolutions behind a norm.
func bands() {
	normBand()
	normBackwardBand()
	depthwiseBand()
	depthwiseBandSums()
	depthwiseBandSpread()
	normPlanes()
	dotPlanes()
	normBackwardPlanes()
}

// norms are those of a batch norm.
func norms() {
	normSums()
	normApply()
	normBackwardSums()
	normBackwardApply()
}

// products are the functions that both sets have: those in which most time is spent.
func products() {
	multiplyRows()
	multiplyColumns()
	sparseRow()
	for _, w := range winogradForms {
		w.transformInput()
		w.transformOutput()
	}
	depthwiseRun()
	depthwiseTile()
	depthwiseSums()
}
