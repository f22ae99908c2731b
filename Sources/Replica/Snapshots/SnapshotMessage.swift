// SnapshotMessage: the messages of the snapshot transfer protocol.
//
// The client drives a transfer. It requests the manifest, then the missing chunks a few at a time,
// and finally reports that it is done. Storage defines the manifest, which is opaque here.
// Invariants: decoding is bounded and never traps. A chunk or manifest part is at most
// `chunkBytesMax` bytes.
// Not here: handling the messages (SnapshotClient, SnapshotServer).

import Raft
import Wire

/// A message of a snapshot transfer.
public enum SnapshotMessage: Hashable, Sendable {
  /// Leader to member: the entries that the member needs are compacted, so it must fetch a snapshot
  /// of at least this index.
  case needed(atLeast: UInt64)
  /// Client to server: starts a transfer, or requests the next part of the manifest.
  case manifestRequest(transfer: UInt64, atLeast: UInt64, offset: UInt32)
  case manifest(transfer: UInt64, id: EntryID, total: UInt32, offset: UInt32, bytes: [UInt8])
  case chunkRequest(transfer: UInt64, chunk: SnapshotChunk)
  case chunk(transfer: UInt64, chunk: SnapshotChunk, bytes: [UInt8])
  case refused(transfer: UInt64, Refusal)
  /// Client to server: ends the transfer.
  case done(transfer: UInt64)
  /// Server to leader: requests a state comparison at this index or later.
  case compare(atLeast: UInt64)
  /// Client to server and leader: a keepalive for a transfer in progress.
  case keepalive(transfer: UInt64)

  /// A server's reason for rejecting a request. Raw values are sent to peers, so never renumber
  /// them.
  public enum Refusal: UInt8, Sendable {
    /// The server has reached its limit of concurrent transfers.
    case busy = 1
    /// The snapshot is being created or compared. Retry soon.
    case preparing = 2
    /// The server's state is too old or unusable.
    case unable = 3
    /// The transfer is unknown or its snapshot was deleted. Start again.
    case gone = 4
  }

  /// The maximum size of a chunk or manifest part. Chunks of a quarter of this size make the
  /// transfer slower without reducing order latency.
  public static let chunkBytesMax = PeerCodec.chunkBytesMax
  /// The maximum size of a manifest.
  public static let manifestBytesMax = 16 << 20

  func encode(into writer: inout ByteWriter) {
    switch self {
    case .needed(let atLeast):
      writer.u8(1)
      writer.u64(atLeast)
    case .manifestRequest(let transfer, let atLeast, let offset):
      writer.u8(2)
      writer.u64(transfer)
      writer.u64(atLeast)
      writer.u32(offset)
    case .manifest(let transfer, let id, let total, let offset, let bytes):
      writer.u8(3)
      writer.u64(transfer)
      writer.u64(id.term.value)
      writer.u64(id.index.value)
      writer.u32(total)
      writer.u32(offset)
      writer.blob32(bytes)
    case .chunkRequest(let transfer, let chunk):
      writer.u8(4)
      writer.u64(transfer)
      chunk.encode(into: &writer)
    case .chunk(let transfer, let chunk, let bytes):
      writer.u8(5)
      writer.u64(transfer)
      chunk.encode(into: &writer)
      writer.blob32(bytes)
    case .refused(let transfer, let refusal):
      writer.u8(6)
      writer.u64(transfer)
      writer.u8(refusal.rawValue)
    case .done(let transfer):
      writer.u8(7)
      writer.u64(transfer)
    case .compare(let atLeast):
      writer.u8(8)
      writer.u64(atLeast)
    case .keepalive(let transfer):
      writer.u8(9)
      writer.u64(transfer)
    }
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .needed(atLeast: try reader.u64())
    case 2:
      self = .manifestRequest(
        transfer: try reader.u64(), atLeast: try reader.u64(), offset: try reader.u32())
    case 3:
      let transfer = try reader.u64()
      let term = Term(try reader.u64())
      self = .manifest(
        transfer: transfer, id: EntryID(term: term, index: LogIndex(try reader.u64())),
        total: try reader.u32(), offset: try reader.u32(),
        bytes: try reader.blob32(limit: Self.chunkBytesMax))
    case 4:
      self = .chunkRequest(
        transfer: try reader.u64(), chunk: try SnapshotChunk(decoding: &reader))
    case 5:
      self = .chunk(
        transfer: try reader.u64(), chunk: try SnapshotChunk(decoding: &reader),
        bytes: try reader.blob32(limit: Self.chunkBytesMax))
    case 6:
      let transfer = try reader.u64()
      guard let refusal = Refusal(rawValue: try reader.u8()) else {
        throw .invalid("snapshot refusal")
      }
      self = .refused(transfer: transfer, refusal)
    case 7: self = .done(transfer: try reader.u64())
    case 8: self = .compare(atLeast: try reader.u64())
    case 9: self = .keepalive(transfer: try reader.u64())
    default: throw .invalid("snapshot message kind")
    }
  }
}

/// A chunk of one of a snapshot's files.
public struct SnapshotChunk: Hashable, Sendable {
  /// The index of the file in the manifest.
  public var file: UInt32
  public var offset: UInt64
  /// The length in bytes, at most `SnapshotMessage.chunkBytesMax`.
  public var count: UInt32

  public init(file: UInt32, offset: UInt64, count: UInt32) {
    self.file = file
    self.offset = offset
    self.count = count
  }

  func encode(into writer: inout ByteWriter) {
    writer.u32(file)
    writer.u64(offset)
    writer.u32(count)
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    file = try reader.u32()
    offset = try reader.u64()
    count = try reader.u32()
    guard offset < 1 << 56, count > 0, count <= SnapshotMessage.chunkBytesMax else {
      throw .invalid("snapshot chunk")
    }
  }
}

/// A snapshot operation for the Coordinator's driver. Each case names the method that reports its
/// result.
public enum SnapshotEffect: Hashable, Sendable {
  /// Create a snapshot without stopping the store. Call `snapshotMade` or `snapshotFailed`.
  case make
  /// Read a chunk of a local snapshot. Call `snapshotRead`.
  case read(peer: NodeID, transfer: UInt64, snapshot: EntryID, chunk: SnapshotChunk)
  /// Start or resume installing this manifest next to the current store. Call `installBegan` with
  /// the missing chunks, or `installFailed`.
  case begin(source: NodeID, snapshot: EntryID, manifest: [UInt8])
  /// Write a chunk. Call `installWrote` or `installFailed`.
  case write(chunk: SnapshotChunk, bytes: [UInt8])
  /// Verify the complete snapshot, swap it in, and restart from it. Call `installFailed` on
  /// failure.
  case finish
  /// Delete the partly fetched snapshot. No result is expected.
  case discard
}
