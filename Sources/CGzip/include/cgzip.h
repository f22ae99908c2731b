// In-memory gzip compression and decompression with the system's zlib.
// Not here: deciding when to compress.
#ifndef CGZIP_H
#define CGZIP_H

#include <stddef.h>

/// Compresses `count` bytes as gzip (RFC 1952) into the `size` bytes at `room`, at a level from 1
/// (fastest) to 9 (smallest). Returns the output size, or 0 if it does not fit or allocation fails.
size_t cg_compress(const void *bytes, size_t count, void *room, size_t size, int effort);

/// Decompresses one gzip member of `count` bytes into `room`. Returns 1 if it is intact and expands
/// to exactly `size` bytes.
int cg_expand(const void *bytes, size_t count, void *room, size_t size);

#endif
