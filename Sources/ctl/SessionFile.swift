// SessionFile: stores the login session between commands, in the file named by --admin-token-file.
//
// Invariants: only its owner can read the file; a file that holds anything else, such as the admin
// token, is never overwritten.
// Not here: logging in (LoginCommands).

import Gateway
import Glibc
import Support

struct SessionFile {
  let path: String

  /// Throws if the file exists and holds anything other than a session token.
  init(_ path: String) throws(CtlFailure) {
    self.path = path
    guard access(path, F_OK) == 0 else { return }
    let text = try smallText(path, what: "session file", bytesMax: 4096).lines.flatMap {
      $0.split(whereSeparator: \.isWhitespace)
    }
    guard text.isEmpty || (text.count == 1 && SessionToken(text[0]) != nil) else {
      throw CtlFailure(
        """
        \(path) is not a session file and may hold the admin token; choose another file with \
        --admin-token-file or CASTLE_ADMIN_TOKEN_FILE
        """
      )
    }
  }

  func write(_ token: String) throws(CtlFailure) {
    let new = path + ".new"
    unlink(new)
    let descriptor = open(new, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw CtlFailure(errnoAt: path) }
    let bytes = Array((token + "\n").utf8)
    let written = Glibc.write(descriptor, bytes, bytes.count)
    guard close(descriptor) == 0, written == bytes.count, rename(new, path) == 0 else {
      throw CtlFailure(errnoAt: path)
    }
  }

  func clear() throws(CtlFailure) {
    guard unlink(path) == 0 || errno == ENOENT else { throw CtlFailure(errnoAt: path) }
  }
}
