// AWSHost: the environment, files, network and clock that the AWS client uses. Tests substitute their own.

import Glibc
import Support
import Wire

/// The AWS client's access to the outside world.
protocol AWSHost: Sendable {
  /// Returns an environment variable, or `nil` if it is unset or blank.
  func variable(_ name: String) -> String?
  /// Returns the contents of a small file, or `nil` if it does not exist.
  func file(_ path: String) throws(BucketFailure) -> [UInt8]?
  /// Runs a shell command and returns its standard output, or `nil` if it fails.
  func output(of command: String) -> [UInt8]?
  func send(_ request: HTTPClientRequest) -> Result<HTTPClientResponse, HTTPClientError>
  /// Returns the seconds since 1970.
  func now() -> Int
  func sleep(seconds: Double)
}

/// The running process as an `AWSHost`.
struct SystemHost: AWSHost {
  private static let bytesMax = 1 << 20

  func variable(_ name: String) -> String? {
    getenv(name).map { PlainText.trimmed(String(cString: $0)) }.flatMap { $0.isEmpty ? nil : $0 }
  }

  func file(_ path: String) throws(BucketFailure) -> [UInt8]? {
    guard let stream = fopen(path, "re") else {
      if errno == ENOENT { return nil }
      throw BucketFailure("cannot read \(path): \(String(cString: strerror(errno)))")
    }
    defer { fclose(stream) }
    let bytes = Self.read(stream)
    guard ferror(stream) == 0 else {
      throw BucketFailure("cannot read \(path): \(String(cString: strerror(errno)))")
    }
    return bytes
  }

  func output(of command: String) -> [UInt8]? {
    guard let stream = popen(command, "re") else { return nil }
    let bytes = Self.read(stream)
    return pclose(stream) == 0 ? bytes : nil
  }

  func send(_ request: HTTPClientRequest) -> Result<HTTPClientResponse, HTTPClientError> {
    request.run()
  }

  func now() -> Int { time(nil) }

  func sleep(seconds: Double) { usleep(useconds_t(seconds * 1e6)) }

  private static func read(_ stream: UnsafeMutablePointer<FILE>) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: bytesMax) { buffer, count in
      count = Int(fread(buffer.baseAddress, 1, buffer.count, stream))
    }
  }
}
