// XMLReader: reads XML documents with Expat, and hands over each element when it ends.
//
// Invariants: a document type declaration is rejected, so no entity is expanded or fetched. Depth, text and the number
// of elements that are kept at once are bounded.
// Not here: the meaning of the elements (CamtReader).

import CExpat
import Support

/// An element, without its namespace.
final class XMLElement {
  let name: String
  let line: Int
  /// The attribute `Ccy`, which is the only one that ISO 20022 has.
  fileprivate(set) var currency: String?
  fileprivate(set) var children: [XMLElement] = []
  fileprivate var bytes: [UInt8] = []
  /// The number of kept elements in this one, including itself.
  fileprivate var size = 1

  fileprivate init(_ name: String, line: Int) { (self.name, self.line) = (name, line) }

  var text: String { PlainText.trimmed(String(decoding: bytes, as: UTF8.self)) }

  /// Returns the first element on a path of names.
  subscript(path: String...) -> XMLElement? {
    path.reduce(self as XMLElement?) { parent, name in parent?.children.first { $0.name == name } }
  }

  func all(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }
}

final class XMLReader {
  /// Receives an element and its open ancestors, and returns whether the element stays in its parent.
  typealias Handler = (XMLElement, [XMLElement]) throws -> Bool

  private static let depthMax = 64
  private static let textMax = 2_048
  private static let keptMax = 100_000

  private let handler: Handler
  private var parser: XML_Parser?
  private var open: [XMLElement] = []
  private var kept = 0
  private var failure: StatementError?
  private var hasEnded = false

  private init(_ handler: @escaping Handler) { self.handler = handler }

  /// Reads one document, or several that follow each other.
  static func read(_ file: [UInt8], _ handler: @escaping Handler) throws(StatementError) {
    var rest = file[...]
    while !rest.isEmpty {
      // Some banks write a blank line before the declaration.
      rest = rest.drop { [0x09, 0x0A, 0x0D, 0x20].contains($0) }
      rest = rest.dropFirst(try XMLReader(handler).readDocument(rest))
    }
  }

  /// Returns the size of the document at the start of `bytes`.
  private func readDocument(_ bytes: ArraySlice<UInt8>) throws(StatementError) -> Int {
    guard let parser = XML_ParserCreate(nil) else {
      throw StatementError("the node is out of memory; retry")
    }
    defer { XML_ParserFree(parser) }
    self.parser = parser
    XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
    XML_SetElementHandler(
      parser, { XMLReader.of($0)?.start($1, $2) }, { reader, _ in XMLReader.of(reader)?.end() })
    XML_SetCharacterDataHandler(parser) { XMLReader.of($0)?.add($1, count: Int($2)) }
    XML_SetStartDoctypeDeclHandler(parser) { reader, _, _, _, _ in
      XMLReader.of(reader)?.stop(
        "the file has a DOCTYPE, which no statement has; download it again as camt.053")
    }
    var (offset, status) = (0, XML_STATUS_OK)
    // Expat copies its input, which would otherwise be the rest of the file for each document.
    while status == XML_STATUS_OK, offset < bytes.count {
      let chunk = bytes.dropFirst(offset).prefix(1 << 16)
      offset += chunk.count
      status = chunk.withUnsafeBytes { raw in
        XML_Parse(
          parser, raw.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(raw.count),
          offset == bytes.count ? 1 : 0)
      }
    }
    if let failure { throw failure }
    guard status != XML_STATUS_OK else { return bytes.count }
    if hasEnded { return XML_GetCurrentByteIndex(parser) }
    let reason = XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? ""
    throw StatementError(
      line: line, "the XML is damaged or incomplete (\(reason)); download it again")
  }

  /// Returns the reader of a callback, unless it has failed.
  private static func of(_ pointer: UnsafeMutableRawPointer?) -> XMLReader? {
    let reader = pointer.map { Unmanaged<XMLReader>.fromOpaque($0).takeUnretainedValue() }
    return reader?.failure == nil ? reader : nil
  }

  private var line: Int { Int(XML_GetCurrentLineNumber(parser)) }

  private func stop(_ problem: String) { stop(StatementError(line: line, problem)) }

  private func stop(_ error: StatementError) {
    failure = error
    XML_StopParser(parser, 0)
  }

  private func start(
    _ name: UnsafePointer<CChar>?, _ attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>?
  ) {
    kept += 1
    guard let name, open.count < Self.depthMax, kept <= Self.keptMax else {
      return stop("the file is not a camt.053 statement; download it in that format, or as CSV")
    }
    let whole = String(cString: name)
    let local = whole.utf8.lastIndex(of: UInt8(ascii: ":")).map { String(whole[$0...].dropFirst()) }
    let element = XMLElement(local ?? whole, line: line)
    if let key = attributes?[0], let value = attributes?[1], String(cString: key) == "Ccy" {
      element.currency = String(cString: value)
    }
    open.append(element)
  }

  private func add(_ text: UnsafePointer<CChar>?, count: Int) {
    guard let element = open.last, element.children.isEmpty, element.size == 1 else { return }
    element.bytes += UnsafeRawBufferPointer(
      start: text, count: min(count, Self.textMax - element.bytes.count))
  }

  private func end() {
    guard let element = open.popLast() else { return }
    hasEnded = open.isEmpty
    do {
      if try handler(element, open), let parent = open.last {
        parent.children.append(element)
        parent.size += element.size
      } else {
        kept -= element.size
      }
    } catch {
      stop(error as? StatementError ?? StatementError("\(error)"))
    }
  }
}
