// Command gen writes the assembly of the packages kernel and transformer, and its Go declarations; `go generate` in each runs it.
// Each function's comment in the *_generic.go files says what it computes; the names here are those with SIMD
// or AVX512 for Generic. Package neon compiles the former for arm64.
package main

import (
	"flag"
	"log"
	"os"

	. "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/ir"
	"github.com/mmcloughlin/avo/pass"

	"pupil/internal/kernel/gen/neon"
)

var neonFile = flag.String("neon", "", "write the assembly for arm64 to this file, instead of that for amd64")

// arm is for the few places where a kernel differs on arm64.
func arm() bool { return *neonFile != "" }

func main() {
	flag.Parse()
	ConstraintExpr("amd64,!noasm arm64,!noasm")
	if flag.Lookup("pkg").Value.String() == "transformer" {
		transformer()
	} else {
		kernel()
	}
	if arm() {
		pass.Compile = pass.Func(writeNEON)
	}
	Generate()
	if err := encodeVNNI(flag.Lookup("out").Value.String()); err != nil {
		log.Fatal(err)
	}
}

// writeNEON takes the place of avo's compiler, and ends the program before avo prints anything.
func writeNEON(file *ir.File) error {
	code, err := neon.Compile(file, simd)
	if err == nil {
		err = os.WriteFile(*neonFile, code, 0o644)
	}
	if err == nil {
		os.Exit(0)
	}
	return err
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
	rescale()
	prelu()
	groupTile()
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
