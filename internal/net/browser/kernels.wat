;; The two loops of student.js in which the time goes. Tensors are float32, addresses and strides in bytes. kernels.wasm is made of this file
;; with wabt: wat2wasm kernels.wat
(module
  (import "env" "memory" (memory 1))

  ;; y [m, n] = clamp(x [m, k] filters + shifts [n]), with n a multiple of 8 and the filters in panels [n/8, k, 8]. It takes 4 rows and 8 columns at a
  ;; time; rows behind the last are the last one again.
  (func (export "multiply") (param $x i32) (param $filters i32) (param $shifts i32) (param $y i32)
    (param $m i32) (param $k i32) (param $n i32) (param $low f32) (param $high f32)
    (local $i i32) (local $j i32) (local $left i32) (local $panel i32) (local $row i32) (local $out i32)
    (local $x0 i32) (local $x1 i32) (local $x2 i32) (local $x3 i32)
    (local $y0 i32) (local $y1 i32) (local $y2 i32) (local $y3 i32)
    (local $a v128) (local $b v128) (local $v v128) (local $least v128) (local $most v128)
    (local $s0 v128) (local $s1 v128) (local $s2 v128) (local $s3 v128)
    (local $t0 v128) (local $t1 v128) (local $t2 v128) (local $t3 v128)
    (local.set $least (f32x4.splat (local.get $low)))
    (local.set $most (f32x4.splat (local.get $high)))
    (local.set $row (i32.shl (local.get $k) (i32.const 2)))
    (local.set $out (i32.shl (local.get $n) (i32.const 2)))
    (local.set $m (i32.sub (local.get $m) (i32.const 1))) ;; the last row
    (loop $columns
      (local.set $i (i32.const 0))
      (loop $rows
        (local.set $x0 (i32.add (local.get $x) (i32.mul (local.get $i) (local.get $row))))
        (local.set $y0 (i32.add (local.get $y) (i32.mul (local.get $i) (local.get $out))))
        (local.set $x1 (local.get $x0)) (local.set $y1 (local.get $y0))
        (if (i32.lt_u (local.get $i) (local.get $m)) (then
          (local.set $x1 (i32.add (local.get $x0) (local.get $row)))
          (local.set $y1 (i32.add (local.get $y0) (local.get $out)))))
        (local.set $x2 (local.get $x1)) (local.set $y2 (local.get $y1))
        (if (i32.lt_u (i32.add (local.get $i) (i32.const 1)) (local.get $m)) (then
          (local.set $x2 (i32.add (local.get $x1) (local.get $row)))
          (local.set $y2 (i32.add (local.get $y1) (local.get $out)))))
        (local.set $x3 (local.get $x2)) (local.set $y3 (local.get $y2))
        (if (i32.lt_u (i32.add (local.get $i) (i32.const 2)) (local.get $m)) (then
          (local.set $x3 (i32.add (local.get $x2) (local.get $row)))
          (local.set $y3 (i32.add (local.get $y2) (local.get $out)))))
        (local.set $s0 (v128.load (local.get $shifts)))
        (local.set $t0 (v128.load offset=16 (local.get $shifts)))
        (local.set $s1 (local.get $s0)) (local.set $s2 (local.get $s0)) (local.set $s3 (local.get $s0))
        (local.set $t1 (local.get $t0)) (local.set $t2 (local.get $t0)) (local.set $t3 (local.get $t0))
        (local.set $panel (local.get $filters))
        (local.set $left (local.get $k))
        (loop $taps
          (local.set $a (v128.load (local.get $panel)))
          (local.set $b (v128.load offset=16 (local.get $panel)))
          (local.set $v (v128.load32_splat (local.get $x0)))
          (local.set $s0 (f32x4.add (local.get $s0) (f32x4.mul (local.get $a) (local.get $v))))
          (local.set $t0 (f32x4.add (local.get $t0) (f32x4.mul (local.get $b) (local.get $v))))
          (local.set $v (v128.load32_splat (local.get $x1)))
          (local.set $s1 (f32x4.add (local.get $s1) (f32x4.mul (local.get $a) (local.get $v))))
          (local.set $t1 (f32x4.add (local.get $t1) (f32x4.mul (local.get $b) (local.get $v))))
          (local.set $v (v128.load32_splat (local.get $x2)))
          (local.set $s2 (f32x4.add (local.get $s2) (f32x4.mul (local.get $a) (local.get $v))))
          (local.set $t2 (f32x4.add (local.get $t2) (f32x4.mul (local.get $b) (local.get $v))))
          (local.set $v (v128.load32_splat (local.get $x3)))
          (local.set $s3 (f32x4.add (local.get $s3) (f32x4.mul (local.get $a) (local.get $v))))
          (local.set $t3 (f32x4.add (local.get $t3) (f32x4.mul (local.get $b) (local.get $v))))
          (local.set $x0 (i32.add (local.get $x0) (i32.const 4)))
          (local.set $x1 (i32.add (local.get $x1) (i32.const 4)))
          (local.set $x2 (i32.add (local.get $x2) (i32.const 4)))
          (local.set $x3 (i32.add (local.get $x3) (i32.const 4)))
          (local.set $panel (i32.add (local.get $panel) (i32.const 32)))
          (br_if $taps (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
        (v128.store (local.get $y0) (f32x4.min (f32x4.max (local.get $s0) (local.get $least)) (local.get $most)))
        (v128.store offset=16 (local.get $y0) (f32x4.min (f32x4.max (local.get $t0) (local.get $least)) (local.get $most)))
        (v128.store (local.get $y1) (f32x4.min (f32x4.max (local.get $s1) (local.get $least)) (local.get $most)))
        (v128.store offset=16 (local.get $y1) (f32x4.min (f32x4.max (local.get $t1) (local.get $least)) (local.get $most)))
        (v128.store (local.get $y2) (f32x4.min (f32x4.max (local.get $s2) (local.get $least)) (local.get $most)))
        (v128.store offset=16 (local.get $y2) (f32x4.min (f32x4.max (local.get $t2) (local.get $least)) (local.get $most)))
        (v128.store (local.get $y3) (f32x4.min (f32x4.max (local.get $s3) (local.get $least)) (local.get $most)))
        (v128.store offset=16 (local.get $y3) (f32x4.min (f32x4.max (local.get $t3) (local.get $least)) (local.get $most)))
        (br_if $rows (i32.le_u (local.tee $i (i32.add (local.get $i) (i32.const 4))) (local.get $m))))
      (local.set $filters (local.get $panel))
      (local.set $shifts (i32.add (local.get $shifts) (i32.const 32)))
      (local.set $y (i32.add (local.get $y) (i32.const 32)))
      (br_if $columns (i32.lt_u (local.tee $j (i32.add (local.get $j) (i32.const 8))) (local.get $n)))))

  ;; One pixel of a depthwise convolution: y = clamp(sum of x filters + shifts), over a window of high x wide pixels that lies within the image. Rows of x
  ;; lie `line` apart, those of the filters `filterLine`; a pixel has `pixel` bytes, a multiple of 16.
  (func (export "depthwise") (param $x i32) (param $filters i32) (param $shifts i32) (param $y i32)
    (param $tall i32) (param $wide i32) (param $line i32) (param $filterLine i32) (param $pixel i32) (param $low f32) (param $high f32)
    (local $c i32) (local $r i32) (local $s i32) (local $from i32) (local $weights i32) (local $sum v128)
    (loop $channels
      (local.set $sum (v128.load (i32.add (local.get $shifts) (local.get $c))))
      (local.set $r (i32.const 0))
      (loop $rows
        (local.set $from (i32.add (i32.add (local.get $x) (local.get $c)) (i32.mul (local.get $r) (local.get $line))))
        (local.set $weights (i32.add (i32.add (local.get $filters) (local.get $c)) (i32.mul (local.get $r) (local.get $filterLine))))
        (local.set $s (local.get $wide))
        (loop $taps
          (local.set $sum (f32x4.add (local.get $sum) (f32x4.mul (v128.load (local.get $from)) (v128.load (local.get $weights)))))
          (local.set $from (i32.add (local.get $from) (local.get $pixel)))
          (local.set $weights (i32.add (local.get $weights) (local.get $pixel)))
          (br_if $taps (local.tee $s (i32.sub (local.get $s) (i32.const 1)))))
        (br_if $rows (i32.lt_u (local.tee $r (i32.add (local.get $r) (i32.const 1))) (local.get $tall))))
      (v128.store (i32.add (local.get $y) (local.get $c))
        (f32x4.min (f32x4.max (local.get $sum) (f32x4.splat (local.get $low))) (f32x4.splat (local.get $high))))
      (br_if $channels (i32.lt_u (local.tee $c (i32.add (local.get $c) (i32.const 16))) (local.get $pixel))))))
