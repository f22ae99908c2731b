// Hardware CRC32C and the row hash keys. They are written in C because Swift cannot access the CRC
// instruction, and would initialise the key table lazily and check it on every use.
// Not here: CRC conventions and the software fallback (Wire/Hashing/CRC32C.swift).
#ifndef CWIRE_H
#define CWIRE_H

#include <stddef.h>
#include <stdint.h>

/// The row hash keys (Wire/Rows/RowHash.swift): two for each of the first 33 pairs of words.
extern const uint64_t cw_row_key_table[66];

static inline const void *cw_row_keys(void) { return cw_row_key_table; }

/// Returns whether the processor has a CRC32C instruction.
int cw_has_crc32c(void);

/// Updates `crc` with `count` bytes, without inverting the input or the result. Requires
/// `cw_has_crc32c()`.
uint32_t cw_crc32c(uint32_t crc, const void *bytes, size_t count);

#endif
