// Settings for the retention and archiving of old orders and trades.
//
// Not here: moving history (HistoryMover), archive requests (ArchiveThreads).

import Remote
import Storage
import Support
import Wire

/// The validated history settings.
struct HistorySettings {
  /// Full days after which closed orders, trades and candles move to the archive; 0 disables this.
  var days: Int
  /// The archive's bucket and key prefix; `nil` keeps history on the local disk.
  var archive: (bucket: String, prefix: String)?
  /// The least history that is archived at a time.
  var archivedBytesMin: Int

  init(_ sources: SettingSources) throws(SettingError) {
    days = try sources.number(.historyDays, 0...3_650) ?? 0
    archivedBytesMin = (try sources.number(.historyArchiveSize, 0...65_536) ?? 1024) << 20
    guard let value = sources[.historyArchive] else {
      if let size = sources[.historyArchiveSize] {
        throw size.needs(.historyArchive)
      }
      return
    }
    let address = PlainText.trimmed(value.text)
    guard address.lowercased().hasPrefix("s3://"), let parts = try? S3Bucket.parts(of: address)
    else {
      throw value.invalid(
        "'\(value.text)' is not s3://BUCKET/FOLDER (use only letters, digits, '-', '.' and '_')"
      )
    }
    archive = (parts.bucket, parts.folder.isEmpty ? "" : parts.folder + "/")
  }

  /// The problems that do not stop a node from starting.
  var warnings: [String] {
    guard days > 0, archive == nil else { return [] }
    return [
      "history-days = \(days) has no effect without an archive; set history-archive or remove it"
    ]
  }

  /// The options of the state store. A file is archived whole, so merges must not make it span too many days.
  var storeOptions: StateStoreOptions {
    var options = StateStoreOptions()
    if archive != nil, days > 0 { options.historyFileBytes = max(4 << 30, archivedBytesMin) }
    return options
  }

  /// Returns the archive's bucket as configured by the environment, or `nil` if there is no archive.
  /// Sends no request.
  func archiveBucket() throws(SettingError) -> (bucket: S3Bucket, prefix: String)? {
    guard let (name, prefix) = archive else { return nil }
    do throws(BucketFailure) { return (try S3Bucket(name: name), prefix) } catch {
      throw SettingError("--history-archive: \(error)")
    }
  }
}
