// Terminal: prompts for input. Without a terminal, responses are read from standard input, one per
// line.
//
// Invariant: a password is never echoed, and echo is restored afterwards, even after Ctrl-C.
// Not here: the prompts themselves (Commands).

import Glibc

enum Terminal {
  private static let lineMax = 1024

  /// Whether standard input is a terminal.
  static var isInteractive: Bool { isatty(STDIN_FILENO) == 1 }

  /// Prompts on standard error and reads one line. Surrounding spaces are trimmed unless it is
  /// secret.
  static func prompt(_ question: String, isSecret: Bool = false) throws(CtlFailure) -> String {
    guard isInteractive else { return try line(question) }
    guard isSecret else {
      write(question + ": ")
      return try line(question)
    }
    var shown = termios()
    tcgetattr(STDIN_FILENO, &shown)
    var hidden = shown
    hidden.c_lflag &= ~tcflag_t(ECHO)
    // Make SIGINT interrupt the read instead of killing the process, so that echo is restored.
    var (pause, before) = (sigaction(), sigaction())
    pause.__sigaction_handler.sa_handler = { _ in }
    sigaction(SIGINT, &pause, &before)
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden)
    // Prompt only after echo is off, so that immediate input is neither shown nor discarded.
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
      // Read single bytes, because input after this line belongs to the next prompt.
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

  /// Writes to standard error.
  static func write(_ text: String) {
    let bytes = Array(text.utf8)
    _ = Glibc.write(STDERR_FILENO, bytes, bytes.count)
  }

  /// Renders a QR code with half blocks in fixed colours, so that it scans on both dark and light
  /// terminals.
  static func qrCode(of rows: [String]) -> String {
    let border = 2
    let width = (rows.map(\.count).min() ?? 0) + 2 * border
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
