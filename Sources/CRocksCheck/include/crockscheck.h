// RocksDB features that its C API does not expose. Every `options` is a `rocksdb_options_t *`.
// Not here: the rest of RocksDB (CRocksDB).
#ifndef CROCKSCHECK_H
#define CROCKSCHECK_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Verifies all block checksums of a database that has no writer, without changing any file.
/// Returns NULL on success, or an error message that the caller must free.
char *cr_check(const char *path);

/// Verifies all block checksums of one table file, without using any open reader or its cache.
/// Returns NULL on success, or an error message that the caller must free.
char *cr_check_table(const char *path);

/// Returns the name of the MANIFEST of a `rocksdb_t *`, which the caller must free, and sets `bytes`
/// to the size of its complete records. Returns NULL on failure.
char *cr_manifest(void *database, uint64_t *bytes);

/// Disables RocksDB's info log (the LOG file).
void cr_no_notes(void *options);

/// Makes a background thread free obsolete tables in steps of `step` bytes, at the given rate.
void cr_free_gradually(void *options, uint64_t step, int64_t bytes_per_second);

/// Delays a database's compactions while disk space is insufficient.
typedef struct cr_room cr_room;

/// Makes compactions at `path` wait until the disk has space for their input size plus `spare`.
cr_room *cr_room_create(void *options, const char *path, uint64_t spare);

/// Releases waiting compactions. Call it before closing the database, which waits for them.
void cr_room_end(cr_room *room);

/// Frees the object. The database must already be closed.
void cr_room_destroy(cr_room *room);

/// A standalone SST file.
typedef struct cr_file cr_file;

/// Opens an SST file. On failure, returns NULL and sets `failure` to a message that the caller must
/// free. `options` need not outlive the call.
cr_file *cr_file_open(void *options, const char *path, char **failure);

/// Returns a `rocksdb_iterator_t *` over the file. Destroy it before closing the file.
void *cr_file_rows(cr_file *file);

/// Verifies the file's checksums, like `cr_check`.
char *cr_file_check(cr_file *file);

void cr_file_close(cr_file *file);

#ifdef __cplusplus
}
#endif

#endif
