#include "crockscheck.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/sst_file_reader.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <memory>
#include <thread>

namespace {

/// Discards RocksDB's info log. The default logger aborts the process when the disk is full.
class NoNotes final : public rocksdb::Logger {
  public:
    NoNotes() : rocksdb::Logger(rocksdb::InfoLogLevel::FATAL_LEVEL) {}
    using rocksdb::Logger::Logv;
    void Logv(const char *, va_list) override {}
};

/// Delays a compaction until its output fits on the disk, since its inputs are deleted only
/// afterwards.
class RoomFirst final : public rocksdb::EventListener {
  public:
    RoomFirst(const char *path, uint64_t spare) : path_(path), spare_(spare) {}

    void OnCompactionBegin(rocksdb::DB *, const rocksdb::CompactionJobInfo &job) override {
        uint64_t needed = spare_;
        for (const std::string &name : job.input_files) {
            struct stat file;
            if (stat(name.c_str(), &file) == 0) needed += file.st_size;
        }
        while (!ended_ && !has(needed)) std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }

    void end() { ended_ = true; }

  private:
    /// If statvfs fails, proceed and let RocksDB report the error.
    bool has(uint64_t bytes) const {
        struct statvfs disk;
        return statvfs(path_.c_str(), &disk) != 0 || disk.f_bavail * disk.f_frsize >= bytes;
    }

    const std::string path_;
    const uint64_t spare_;
    std::atomic<bool> ended_{false};
};

}  // namespace

struct cr_room {
    std::shared_ptr<RoomFirst> listener;
};

/// `rocksdb_options_t` is a struct whose only member is `rocksdb::Options`.
static rocksdb::Options &unwrap(void *options) { return *static_cast<rocksdb::Options *>(options); }

void cr_no_notes(void *options) { unwrap(options).info_log = std::make_shared<NoNotes>(); }

void cr_free_gradually(void *options, uint64_t step, int64_t bytes_per_second) {
    // RocksDB deletes at once while its trash exceeds this multiple of the live tables. One compaction of a small
    // database replaces more than its size.
    const double trash_ratio = 16;
    unwrap(options).sst_file_manager.reset(rocksdb::NewSstFileManager(
        rocksdb::Env::Default(), nullptr, "", bytes_per_second, true, nullptr, trash_ratio, step));
}

cr_room *cr_room_create(void *options, const char *path, uint64_t spare) {
    auto *room = new cr_room{std::make_shared<RoomFirst>(path, spare)};
    unwrap(options).listeners.push_back(room->listener);
    return room;
}

void cr_room_end(cr_room *room) { room->listener->end(); }

void cr_room_destroy(cr_room *room) { delete room; }

char *cr_check(const char *path) {
    rocksdb::Options options;
    options.info_log = std::make_shared<NoNotes>();
    options.max_open_files = 256;
    rocksdb::DB *opened = nullptr;
    rocksdb::Status status = rocksdb::DB::OpenForReadOnly(options, path, &opened);
    const std::unique_ptr<rocksdb::DB> database(opened);
    if (status.ok()) {
        rocksdb::ReadOptions all;
        all.readahead_size = 1 << 20;
        status = database->VerifyChecksum(all);
    }
    return status.ok() ? nullptr : strdup(status.ToString().c_str());
}

char *cr_check_table(const char *path) {
    rocksdb::Options options;
    char *failure = nullptr;
    cr_no_notes(&options);
    cr_file *file = cr_file_open(&options, path, &failure);
    if (file == nullptr) return failure;
    failure = cr_file_check(file);
    cr_file_close(file);
    return failure;
}

char *cr_manifest(void *database, uint64_t *bytes) {
    // `rocksdb_t` is a struct whose only member is a pointer to the database.
    rocksdb::DB *opened = *static_cast<rocksdb::DB **>(database);
    std::vector<std::string> names;
    if (!opened->GetLiveFiles(names, bytes, false).ok()) return nullptr;
    for (const std::string &name : names) {
        if (name.rfind("/MANIFEST-", 0) == 0) return strdup(name.c_str() + 1);
    }
    return nullptr;
}

struct cr_file {
    rocksdb::SstFileReader reader;
};

cr_file *cr_file_open(void *options, const char *path, char **failure) {
    auto file = std::unique_ptr<cr_file>(new cr_file{rocksdb::SstFileReader(unwrap(options))});
    const rocksdb::Status status = file->reader.Open(path);
    if (status.ok()) return file.release();
    *failure = strdup(status.ToString().c_str());
    return nullptr;
}

/// Has the same layout as `rocksdb_iterator_t`.
struct cr_rows {
    rocksdb::Iterator *rows;
};

void *cr_file_rows(cr_file *file) { return new cr_rows{file->reader.NewIterator(rocksdb::ReadOptions())}; }

char *cr_file_check(cr_file *file) {
    rocksdb::ReadOptions all;
    all.readahead_size = 1 << 20;
    const rocksdb::Status status = file->reader.VerifyChecksum(all);
    return status.ok() ? nullptr : strdup(status.ToString().c_str());
}

void cr_file_close(cr_file *file) { delete file; }
