// RocksSettings: the state store's RocksDB options, with the reasons for them.
//
// Not here: sizes (StateStoreOptions).

import CRocksCheck
import CRocksDB

enum RocksSettings {
  /// `ChecksumType::kXXH3` from rocksdb/table.h. The C header has no constant for it.
  private static let xxHash3: CChar = 4

  /// Returns how close RocksDB is to delaying writes, from 0 to 1000. By default it compacts at 4
  /// files in level 0, and delays writes at 20 files or 64 GiB of pending compaction. The debt is 0
  /// in normal operation and reaches its maximum before either limit.
  static func compactionDebt(levelZeroFiles: Int, pendingBytes: Int) -> Int {
    let files = (levelZeroFiles - 8) * 1000 / (18 - 8)
    let bytes = ((pendingBytes >> 30) - 8) * 1000 / (48 - 8)
    return min(max(files, bytes, 0), 1000)
  }

  /// Creates a block cache. The caller must destroy it.
  static func makeCache(bytes: Int) -> OpaquePointer {
    let options: OpaquePointer = rocksdb_lru_cache_options_create()
    defer { rocksdb_lru_cache_options_destroy(options) }
    rocksdb_lru_cache_options_set_capacity(options, bytes)
    // By default RocksDB uses shards as small as 512 KiB. The Bloom filter of a file with many
    // small rows would not fit, and would be reread from disk on every lookup.
    rocksdb_lru_cache_options_set_num_shard_bits(options, 1)
    return rocksdb_cache_create_lru_opts(options)
  }

  /// Creates the options for opening a database. The caller must destroy them. `cache` must outlive
  /// the database.
  static func make(_ options: StateStoreOptions, cache: OpaquePointer) -> OpaquePointer {
    let settings: OpaquePointer = rocksdb_options_create()
    rocksdb_options_set_create_if_missing(settings, 1)
    rocksdb_options_set_paranoid_checks(settings, 1)
    setMemory(settings, options)
    setLevels(settings)
    setTables(settings, cache: cache)
    // Background work shares two cores with the order path, so allow one flush and one compaction.
    rocksdb_options_set_max_background_jobs(settings, 2)
    rocksdb_options_set_bytes_per_sync(settings, 1 << 20)
    // Disable RocksDB's info log. Calls return their own errors and earlier background errors.
    cr_no_notes(UnsafeMutableRawPointer(settings))
    rocksdb_options_set_stats_dump_period_sec(settings, 0)
    rocksdb_options_set_stats_persist_period_sec(settings, 0)
    return settings
  }

  /// Creates the options for history files. These are written once and rarely read, so favour size.
  static func makeForHistory(cache: OpaquePointer) -> OpaquePointer {
    let settings: OpaquePointer = rocksdb_options_create()
    cr_no_notes(UnsafeMutableRawPointer(settings))
    rocksdb_options_set_compression(settings, Int32(rocksdb_zstd_compression))
    let table: OpaquePointer = rocksdb_block_based_options_create()
    defer { rocksdb_block_based_options_destroy(table) }
    rocksdb_block_based_options_set_block_cache(table, cache)
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1)
    rocksdb_block_based_options_set_checksum(table, xxHash3)
    rocksdb_block_based_options_set_format_version(table, 5)
    rocksdb_block_based_options_set_block_size(table, 32 << 10)
    // With a partitioned index, only the partitions in use take memory, however large the file is.
    rocksdb_block_based_options_set_index_type(
      table, Int32(rocksdb_block_based_table_index_type_two_level_index_search))
    rocksdb_options_set_block_based_table_factory(settings, table)
    return settings
  }

  private static func setMemory(_ settings: OpaquePointer, _ options: StateStoreOptions) {
    rocksdb_options_set_write_buffer_size(settings, options.writeBufferBytes)
    rocksdb_options_set_max_write_buffer_number(settings, Int32(options.writeBuffers))
    rocksdb_options_set_max_open_files(settings, Int32(options.openFilesMax))
    rocksdb_options_set_table_cache_numshardbits(settings, 2)
    // There is only one writer, so concurrent memtable writes would be pure overhead.
    rocksdb_options_set_allow_concurrent_memtable_write(settings, 0)
  }

  private static func setLevels(_ settings: OpaquePointer) {
    rocksdb_options_set_compression(settings, Int32(rocksdb_lz4_compression))
    rocksdb_options_set_target_file_size_base(settings, 16 << 20)
    rocksdb_options_set_max_bytes_for_level_base(settings, 64 << 20)
    rocksdb_options_set_level_compaction_dynamic_level_bytes(settings, 1)
  }

  private static func setTables(_ settings: OpaquePointer, cache: OpaquePointer) {
    let table: OpaquePointer = rocksdb_block_based_options_create()
    defer { rocksdb_block_based_options_destroy(table) }
    rocksdb_block_based_options_set_block_cache(table, cache)
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1)
    rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1)
    rocksdb_block_based_options_set_filter_policy(table, rocksdb_filterpolicy_create_bloom_full(10))
    rocksdb_block_based_options_set_checksum(table, xxHash3)
    rocksdb_block_based_options_set_format_version(table, 5)
    rocksdb_block_based_options_set_block_size(table, 8 << 10)
    rocksdb_options_set_block_based_table_factory(settings, table)
  }
}
