// Terminal: what exctl asks somebody who sits at a terminal; without one, the lines of standard input are the answers.
//
// Invariant: a password is never shown, and the terminal shows what is typed again afterwards, also after Ctrl-C.
// Not here: what is asked for (Commands).

import Glibc

enum Terminal {
  private static let lineMax = 1024

  /// Whether somebody can answer.
  static var isThere: Bool { isatty(STDIN_FILENO) == 1 }

  /// One line, without blanks around it unless it is secret. What is asked goes to standard error.
  static func ask(_ question: String, isSecret: Bool = false) throws(CtlFailure) -> String {
    guard isThere else { return try line(question) }
    guard isSecret else {
      write(question + ": ")
      return try line(question)
    }
    var shown = termios()
    tcgetattr(STDIN_FILENO, &shown)
    var hidden = shown
    hidden.c_lflag &= ~tcflag_t(ECHO)
    // A signal ends the read, and what it would have done comes after the terminal is as it was.
    var (pause, before) = (sigaction(), sigaction())
    pause.__sigaction_handler.sa_handler = { _ in }
    sigaction(SIGINT, &pause, &before)
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden)
    // Only now: what is typed at once is neither shown nor lost.
    write(question + ": ")
    defer {
      tcsetattr(STDIN_FILENO, TCSADRAIN, &shown)
      sigaction(SIGINT, &before, nil)
      write("\n")
    }
    return try line(question, isSecret: true)
  }

  private static func line(
    _ question: String, isSecret: Bool = false
  ) throws(CtlFailure) -> String {
    var bytes: [UInt8] = []
    while true {
      var byte: UInt8 = 0
      // One at a time: what comes after the line belongs to the next question.
      let count = read(STDIN_FILENO, &byte, 1)
      if count < 0 { throw CtlFailure("interrupted") }
      if count == 0, bytes.isEmpty {
        throw CtlFailure("no input for '\(question)'; provide it on standard input")
      }
      if count == 0 || byte == UInt8(ascii: "\n") { break }
      guard bytes.count < lineMax else {
        throw CtlFailure("the input is longer than \(lineMax) bytes")
      }
      bytes.append(byte)
    }
    if bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
    guard let text = String(validating: bytes, as: UTF8.self) else {
      throw CtlFailure("the input is not valid UTF-8")
    }
    return isSecret
      ? text : String(text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
  }

  /// To standard error.
  static func write(_ text: String) {
    let bytes = Array(text.utf8)
    _ = Glibc.write(STDERR_FILENO, bytes, bytes.count)
  }

  /// A QR code in half blocks, light squares drawn, so that phones read it from dark and light terminals.
  static func picture(of rows: [String]) -> String {
    let border = 2
    let width = (rows.first?.count ?? 0) + 2 * border
    let empty = [Bool](repeating: true, count: width)
    let margin = [Bool](repeating: true, count: border)
    var squares = rows.map { margin + $0.map { $0 == "0" } + margin }
    squares = [empty, empty] + squares + [empty, empty]
    if !squares.count.isMultiple(of: 2) { squares.append(empty) }
    return stride(from: 0, to: squares.count, by: 2).map { row in
      let line = (0..<width).map { column in
        switch (squares[row][column], squares[row + 1][column]) {
        case (true, true): "█"
        case (true, false): "▀"
        case (false, true): "▄"
        case (false, false): " "
        }
      }
      return "\u{1B}[40;97m" + line.joined() + "\u{1B}[0m"
    }.joined(separator: "\n")
  }
}
