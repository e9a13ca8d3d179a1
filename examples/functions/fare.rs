#[no_mangle]
pub extern "C" fn fare(kg: i64, km: i64) -> i64 {
    if kg > 30 {
        let text = "a parcel can weigh at most 30 kg";
        unsafe { fail(text.as_ptr(), text.len()) }
    }
    500 + kg * km / 10
}

// A TEXT or BLOB arrives as an address and a length. To return one, call result.
#[no_mangle]
pub unsafe extern "C" fn label(city: *const u8, length: usize) {
    let city = String::from_utf8_lossy(std::slice::from_raw_parts(city, length));
    let text = format!("TO {}", city.to_uppercase());
    result(text.as_ptr(), text.len());
}

// The code below is the same in every module.

#[link(wasm_import_module = "aergo")]
extern "C" {
    fn result(bytes: *const u8, length: usize);
    fn fail(text: *const u8, length: usize) -> !;
}

// Every call begins with fresh memory, so nothing has to be freed.
#[no_mangle]
pub extern "C" fn alloc(size: usize) -> *mut u8 {
    vec![0; size].leak().as_mut_ptr()
}
