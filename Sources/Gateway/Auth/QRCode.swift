// QRCode: encodes text as a QR code (ISO/IEC 18004) using libqrencode.
//
// Not here: drawing it (the web page).

import CQR

/// A QR code as a grid of dark and light squares.
public struct QRCode: Sendable {
  /// The rows, with `1` for a dark square. The caller adds a white border four squares wide.
  public let rows: [String]

  /// Fails if the text is too long to encode.
  public init?(_ text: String) {
    guard let code = QRcode_encodeString8bit(text, 0, QR_ECLEVEL_M) else { return nil }
    defer { QRcode_free(code) }
    let width = Int(code.pointee.width)
    guard let squares = code.pointee.data else { return nil }
    rows = (0..<width).map { row in
      String(
        decoding: (0..<width).map { squares[row * width + $0] & 1 + UInt8(ascii: "0") },
        as: UTF8.self)
    }
  }
}
