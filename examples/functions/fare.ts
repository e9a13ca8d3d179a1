export function fare(kg: i64, km: i64): i64 {
  if (kg > 30) fail("a parcel can weigh at most 30 kg");
  return 500 + kg * km / 10;
}

// A TEXT or BLOB arrives as an address and a length. To return one, call result.
export function label(city: usize, length: usize): void {
  result("TO " + String.UTF8.decodeUnsafe(city, length).toUpperCase());
}

// The code below is the same in every module.

@external("aergo", "result") declare function giveResult(address: usize, length: i32): void;
@external("aergo", "fail") declare function giveFailure(address: usize, length: i32): void;

function result(text: string): void {
  const bytes = String.UTF8.encode(text);
  giveResult(changetype<usize>(bytes), bytes.byteLength);
}

function fail(text: string): void {
  const bytes = String.UTF8.encode(text);
  giveFailure(changetype<usize>(bytes), bytes.byteLength);
}

export function alloc(size: usize): usize {
  return heap.alloc(size);
}
