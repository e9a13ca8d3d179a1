;; What a module can try. make modules assembles it.
(module
  (import "wasi_snapshot_preview1" "clock_time_get" (func $clock (param i32 i64 i32) (result i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open" (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
  (import "test" "back" (func $back (param i64) (result i64)))
  (memory 17)
  (table 2 funcref)
  (elem (i32.const 0) $indirect)
  (global $count (mut i64) (i64.const 0))
  (global $started (mut i64) (i64.const 0))
  (data (i32.const 70000) "image")
  (start $start)
  (func $start (global.set $started (i64.const 7)) (i64.store (i32.const 500000) (i64.const 11)))

  ;; The progress of a run is in the first 8 bytes of the memory.
  (func $tick (i64.store (i32.const 0) (i64.add (i64.load (i32.const 0)) (i64.const 1))))

  (func (export "loop") (param i64) (result i64) (loop (call $tick) (br 0)) (i64.const 0))
  (func (export "spin") (param i64) (result i64) (loop (br 0)) (i64.const 0))
  (func $recurse (export "recurse") (param i64) (result i64) (call $tick) (call $recurse (local.get 0)))
  (func $indirect (export "indirect") (param i64) (result i64)
    (call $tick) (call_indirect (param i64) (result i64) (local.get 0) (i32.const 0)))
  (func $twice (export "twice") (param i64) (result i64) ;; 2^n calls without a loop
    (call $tick)
    (if (i64.eqz (local.get 0)) (then (return (i64.const 1))))
    (i64.add (call $twice (i64.sub (local.get 0) (i64.const 1))) (call $twice (i64.sub (local.get 0) (i64.const 1)))))
  (func (export "grow") (param i64) (result i64)
    (loop (call $tick) (drop (memory.grow (i32.wrap_i64 (local.get 0)))) (br 0)) (i64.const 0))
  (func (export "fill") (param i64) (result i64)
    (loop (call $tick) (memory.fill (i32.const 8) (i32.const 1) (i32.wrap_i64 (local.get 0))) (br 0)) (i64.const 0))
  (func (export "copy") (param i64) (result i64)
    (loop (call $tick) (memory.copy (i32.const 9) (i32.const 8) (i32.wrap_i64 (local.get 0))) (br 0)) (i64.const 0))

  (func $now (export "now") (param i64) (result i64)
    (drop (call $clock (i32.wrap_i64 (local.get 0)) (i64.const 0) (i32.const 8))) (i64.load (i32.const 8)))
  (func (export "wait") (param i64) (result i64) ;; until the clock moves
    (local.set 0 (call $now (i64.const 1)))
    (loop (call $tick) (br_if 0 (i64.eq (local.get 0) (call $now (i64.const 1))))) (i64.const 0))
  (func (export "random") (param i64) (result i64) (drop (call $random (i32.const 8) (i32.const 8))) (i64.load (i32.const 8)))
  (func (export "open") (param i64) (result i64)
    (i64.extend_i32_u (call $open (i32.const 3) (i32.const 0) (i32.const 70000) (i32.const 5) (i32.const 0) (i64.const 0) (i64.const 0) (i32.const 0) (i32.const 8))))
  (func (export "exit") (param i64) (result i64) (call $exit (i32.const 3)) (i64.const 0))

  ;; The bits of a NaN differ between processors. These try to see them.
  (func (export "nan") (param i64) (result i64)
    (i64.reinterpret_f64 (f64.div (f64.convert_i64_s (local.get 0)) (f64.convert_i64_s (local.get 0)))))
  (func (export "nan-sign") (param i64) (result i64)
    (i64.trunc_f64_s (f64.copysign (f64.const 1) (f64.sqrt (f64.convert_i64_s (local.get 0))))))
  (func (export "nan-payload") (param i64) (result i64)
    (f32.store (i32.const 8) (f32.min (f32.demote_f64 (f64.reinterpret_i64 (local.get 0))) (f32.const -nan:0x1234)))
    (i64.load32_u (i32.const 8)))

  (func (export "divide") (param i64) (result i64) (i64.div_s (i64.const 0x8000000000000000) (local.get 0)))
  (func (export "load") (param i64) (result i64) (i64.load (i32.wrap_i64 (local.get 0))))
  (func (export "pointer") (param i64) (result i64) (call_indirect (result i64) (i32.wrap_i64 (local.get 0))))

  ;; Returns a sum of what it finds, and then spoils it: globals, pages of the image, and n new pages.
  (func (export "spoil") (param i64) (result i64) (local $sum i64) (local $at i32)
    (local.set $sum (i64.add (i64.add (global.get $count) (global.get $started)) (i64.extend_i32_u (memory.size))))
    (global.set $count (i64.const 1000))
    (global.set $started (i64.const 1000))
    (drop (memory.grow (i32.wrap_i64 (local.get 0))))
    (loop
      (local.set $sum (i64.add (local.get $sum) (i64.load (local.get $at))))
      (i64.store (local.get $at) (i64.const 1000))
      (local.set $at (i32.add (local.get $at) (i32.const 10000)))
      (br_if 0 (i32.lt_u (i32.add (local.get $at) (i32.const 8)) (i32.shl (memory.size) (i32.const 16)))))
    (local.get $sum))

  (func (export "back") (param i64) (result i64) (call $tick) (i64.add (call $back (local.get 0)) (i64.const 1)))
)
