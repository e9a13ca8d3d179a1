;; Functions for tests of the calling convention. make modules assembles it.
(module
  (import "aergo" "result" (func $result (param i32 i32)))
  (import "aergo" "fail" (func $fail (param i32 i32)))
  (memory 2)
  (global $free (mut i32) (i32.const 1024))
  (global $calls (mut i64) (i64.const 0))
  (data (i32.const 0) "too heavy\ff")

  (func (export "alloc") (param $size i32) (result i32)
    (global.get $free)
    (global.set $free (i32.add (global.get $free) (local.get $size))))

  (func (export "fare") (param $kg i64) (param $km i64) (result i64)
    (if (i64.gt_s (local.get $kg) (i64.const 1000)) (then (call $fail (i32.const 0) (i32.const 9))))
    (i64.add (i64.const 500) (i64.div_s (i64.mul (local.get $kg) (local.get $km)) (i64.const 10))))

  ;; alloc gives neighbouring addresses, so the arguments are joined already.
  (func (export "joined") (param $a i32) (param $m i32) (param $b i32) (param $n i32)
    (call $result (local.get $a) (i32.add (local.get $m) (local.get $n))))

  ;; n bytes of the memory: no UTF-8 from 10 on. Nothing for a negative n.
  (func (export "front") (param $n i64)
    (if (i64.ge_s (local.get $n) (i64.const 0)) (then (call $result (i32.const 0) (i32.wrap_i64 (local.get $n))))))

  (func (export "ratio") (param i64 i64) (result i64) (i64.div_s (local.get 0) (local.get 1)))

  (func (export "calls") (result i64)
    (global.set $calls (i64.add (global.get $calls) (i64.const 1))) (global.get $calls))

  (func (export "spin") (param $n i64) (result i64)
    (loop (br_if 0 (i64.ne (local.tee $n (i64.sub (local.get $n) (i64.const 1))) (i64.const 0))))
    (i64.const 0))
)
