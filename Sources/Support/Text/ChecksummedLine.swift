// ChecksummedLine: the line format of a connector's journal, which `excustody` writes and `exctl` backs up.
//
// Not here: the file and the meaning of its records (Custody).

import Wire

/// A line that consists of the CRC32C of a record in 8 hexadecimal digits, a space, and the record.
public enum ChecksummedLine {
  /// Returns the line for a record, without a line feed.
  public static func encode(_ record: [UInt8]) -> [UInt8] { prefix(for: record) + record }

  /// Returns a line's record, or `nil` if the checksum is wrong.
  public static func decode(_ line: ArraySlice<UInt8>) -> [UInt8]? {
    let record = Array(line.dropFirst(9))
    return line.starts(with: prefix(for: record)) ? record : nil
  }

  private static func prefix(for record: [UInt8]) -> [UInt8] {
    Array((Hex.encode(CRC32C.of(record)) + " ").utf8)
  }
}
