// HistorySettings: what a node was told about old orders and trades.
//
// Not here: moving them (HistoryMover), the archive's requests (ArchiveThreads).

import Remote
import Wire

/// The checked settings of old history.
struct HistorySettings {
  /// After how many whole days closed orders, trades and candles leave the state store for files; 0: never.
  var days: Int
  /// The bucket to which files go on, and with what the names of its objects begin; `nil`: files stay on the disk.
  var archive: (bucket: String, prefix: String)?
  /// A file goes there once it has so many bytes.
  var archivedBytesMin: Int

  init(_ sources: SettingSources) throws(SettingError) {
    days = try sources.number(.historyDays, 0...3_650) ?? 0
    archivedBytesMin = (try sources.number(.historyArchiveSize, 0...1024) ?? 1024) << 20
    guard let value = sources[.historyArchive] else {
      if let size = sources[.historyArchiveSize] {
        throw SettingError("\(size.origin) needs --history-archive")
      }
      return
    }
    let address = PlainText.trimmed(value.text)
    guard address.lowercased().hasPrefix("s3://"), let parts = try? S3Bucket.parts(of: address)
    else {
      throw SettingError(
        "\(value.origin): '\(value.text)' is not s3://BUCKET/FOLDER of letters, digits, '-', '.' and '_'"
      )
    }
    archive = (parts.bucket, parts.folder.isEmpty ? "" : parts.folder + "/")
  }

  /// Returns the archive's bucket as the environment describes it, without sending a request; `nil` without an archive.
  func archiveBucket() throws(SettingError) -> (bucket: S3Bucket, prefix: String)? {
    guard let (name, prefix) = archive else { return nil }
    do throws(BucketFailure) { return (try S3Bucket(name: name), prefix) } catch {
      throw SettingError("--history-archive: \(error)")
    }
  }
}
