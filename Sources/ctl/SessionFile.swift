// SessionFile: where a login is kept between two commands: the file that --admin-token-file names.
//
// Invariants: only its owner can read it; what is no login, such as the nodes' own admin token, is never written over.
// Not here: how the login comes about (LoginCommands).

import Gateway
import Glibc

struct SessionFile {
  let path: String

  /// Refuses a file that holds something else than a login.
  init(_ path: String) throws(CtlFailure) {
    self.path = path
    guard access(path, F_OK) == 0 else { return }
    let bytes = try smallFile(path, what: "session file", bytesMax: 4096)
    let text = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    guard text.isEmpty || (text.count == 1 && SessionToken(text[0]) != nil) else {
      throw CtlFailure(
        """
        \(path) holds the admin token; choose another file for your session with \
        --admin-token-file or CASTLE_ADMIN_TOKEN_FILE
        """
      )
    }
  }

  func write(_ token: String) throws(CtlFailure) {
    let new = path + ".new"
    unlink(new)
    let descriptor = open(new, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure() }
    let bytes = Array((token + "\n").utf8)
    let written = Glibc.write(descriptor, bytes, bytes.count)
    guard close(descriptor) == 0, written == bytes.count, rename(new, path) == 0 else {
      throw failure()
    }
  }

  func clear() throws(CtlFailure) {
    guard unlink(path) == 0 || errno == ENOENT else { throw failure() }
  }

  private func failure() -> CtlFailure {
    CtlFailure("\(path): \(String(cString: strerror(errno)))")
  }
}
