#include "cgzip.h"

#include <limits.h>
#include <zlib.h>

// 15 selects zlib's largest window (2^15 bytes); adding 16 selects the gzip format.
enum { window_bits = 15 + 16, memory_level = 8 };

size_t cg_compress(const void *bytes, size_t count, void *room, size_t size, int effort) {
  if (count > UINT_MAX || size > UINT_MAX) return 0;
  z_stream stream = {0};
  if (deflateInit2(&stream, effort, Z_DEFLATED, window_bits, memory_level, Z_DEFAULT_STRATEGY) != Z_OK) return 0;
  stream.next_in = (Bytef *)bytes;
  stream.avail_in = (uInt)count;
  stream.next_out = room;
  stream.avail_out = (uInt)size;
  size_t made = deflate(&stream, Z_FINISH) == Z_STREAM_END ? stream.total_out : 0;
  deflateEnd(&stream);
  return made;
}

int cg_expand(const void *bytes, size_t count, void *room, size_t size) {
  if (count > UINT_MAX || size > UINT_MAX) return 0;
  z_stream stream = {0};
  if (inflateInit2(&stream, window_bits) != Z_OK) return 0;
  // zlib requires an output pointer even if the output is empty.
  unsigned char nothing;
  stream.next_in = (Bytef *)bytes;
  stream.avail_in = (uInt)count;
  stream.next_out = size > 0 ? room : &nothing;
  stream.avail_out = (uInt)size;
  int is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.total_out == size && stream.avail_in == 0;
  inflateEnd(&stream);
  return is_whole;
}
