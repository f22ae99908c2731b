// Allocates large, growable memory blocks, backed by 2 MiB huge pages where available.
// Not here: the tables that use them (Wire).
#ifndef CMEMORY_H
#define CMEMORY_H

#include <stddef.h>

/// Allocates a zeroed block. `bytes` must be a multiple of 2 MiB. Returns NULL on failure.
void *cm_take(size_t bytes);

/// Grows a block, which may move it, and zeroes the new bytes. Returns NULL on failure.
void *cm_grow(void *block, size_t from, size_t to);

/// Frees a block.
void cm_give(void *block, size_t bytes);

/// Prefetches the cache line at `place`. The address need not be valid.
static inline void cm_fetch(const void *place) { __builtin_prefetch(place); }

#endif
