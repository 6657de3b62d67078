//! Reads values from stdin.

use std::io::Read;
use suil_base::core::Problem;
use zeroize::Zeroizing;

/// Reads stdin to its end.
pub fn read_stdin() -> Result<Zeroizing<Vec<u8>>, Problem> {
    let mut bytes = Zeroizing::new(Vec::new());
    let read = std::io::stdin().lock().read_to_end(&mut bytes);
    read.map_err(|e| Problem::io("read", "stdin".as_ref(), &e))?;
    Ok(bytes)
}
