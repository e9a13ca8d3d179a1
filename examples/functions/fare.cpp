#include <stddef.h>
#include <stdint.h>

// This part is the same in every module.
#define EXPORT(name) extern "C" __attribute__((export_name(name)))
#define IMPORT(name) extern "C" __attribute__((import_module("aergo"), import_name(name)))

IMPORT("result") void result(const char *bytes, size_t length);
IMPORT("fail") void fail(const char *text, size_t length);

// Every call begins with fresh memory, so nothing has to be freed.
EXPORT("alloc") char *alloc(size_t size) {
  const size_t page = 65536;
  return reinterpret_cast<char *>(__builtin_wasm_memory_grow(0, size / page + 1) * page);
}

EXPORT("fare") int64_t fare(int64_t kg, int64_t km) {
  static constexpr char heavy[] = "a parcel can weigh at most 30 kg";
  if (kg > 30) fail(heavy, sizeof heavy - 1);
  return 500 + kg * km / 10;
}

// A TEXT or BLOB arrives as an address and a length. To return one, call result.
EXPORT("label") void label(const char *city, size_t length) {
  char *text = alloc(3 + length);
  __builtin_memcpy(text, "TO ", 3);
  __builtin_memcpy(text + 3, city, length);
  result(text, 3 + length);
}
