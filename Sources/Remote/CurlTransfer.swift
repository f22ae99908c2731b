// CurlTransfer: runs one HTTPClientRequest with libcurl and translates its errors.
//
// Invariant: a libcurl handle is used by one thread at a time. Idle handles are pooled because they own the open
// connections.

import CCurl
import Glibc
import Support
import Synchronization
import Wire

/// The state of one request while libcurl runs it.
final class CurlTransfer {
  private static let headerBytesMax = 65_536
  private static let idleHandlesMax = 8
  private static let isInitialised = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK
  /// The pool of idle libcurl handles. They are stored as addresses because pointers are not Sendable.
  private static let idleHandles = Mutex<[UInt]>([])

  private let request: HTTPClientRequest
  private var response = HTTPClientResponse(status: 0, body: [])
  private var headerBytes = 0
  private var wasSent = false

  init(_ request: HTTPClientRequest) { self.request = request }

  func perform() -> Result<HTTPClientResponse, HTTPClientError> {
    guard let handle = Self.acquireHandle() else {
      return .failure(failure("libcurl cannot be initialised", isTransient: false))
    }
    var headers: UnsafeMutablePointer<curl_slist>?
    let detail = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
    detail.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    defer {
      Self.release(handle)
      curl_slist_free_all(headers)
      detail.deallocate()
    }
    for line in headerLines { headers = curl_slist_append(headers, line) }
    castle_curl_set_pointer(handle, CURLOPT_HTTPHEADER, headers)
    castle_curl_set_pointer(handle, CURLOPT_ERRORBUFFER, detail)
    configureConnection(handle)
    installCallbacks(handle)
    let code = send(handle)
    guard code == CURLE_OK else {
      return .failure(failure(code, detail: String(cString: detail), handle))
    }
    castle_curl_get_long(handle, CURLINFO_RESPONSE_CODE, &response.status)
    return .success(response)
  }

  // MARK: Handles

  private static func acquireHandle() -> UnsafeMutableRawPointer? {
    guard isInitialised else { return nil }
    guard let address = idleHandles.withLock({ $0.popLast() }) else { return curl_easy_init() }
    return UnsafeMutableRawPointer(bitPattern: address)
  }

  private static func release(_ handle: UnsafeMutableRawPointer) {
    curl_easy_reset(handle)
    let address = UInt(bitPattern: handle)
    let isPooled = idleHandles.withLock { handles in
      guard handles.count < idleHandlesMax else { return false }
      handles.append(address)
      return true
    }
    if !isPooled { curl_easy_cleanup(handle) }
  }

  // MARK: Options

  /// The request's header lines. A header without a value suppresses libcurl's default for it.
  private var headerLines: [String] {
    let suppressed = ["Accept", "Content-Type", "Expect"].filter { name in
      !request.headers.contains { $0.name.lowercased() == name.lowercased() }
    }
    return request.headers.map { "\($0.name): \($0.value)" } + suppressed.map { "\($0):" }
  }

  private func configureConnection(_ handle: UnsafeMutableRawPointer) {
    func set(_ option: CURLoption, _ value: Int) { castle_curl_set_long(handle, option, value) }
    let target = percentEncoded(request.target.utf8) { $0 > 0x20 && $0 < 0x7F && $0 != 0x23 }
    castle_curl_set_string(handle, CURLOPT_URL, "\(request.url)\(target)")
    set(CURLOPT_PATH_AS_IS, 1)
    set(CURLOPT_NOSIGNAL, 1)
    set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
    set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
    // libcurl reads 0 as "no timeout".
    set(CURLOPT_TIMEOUT_MS, max(1, Int(request.seconds * 1000)))
    set(CURLOPT_CONNECTTIMEOUT_MS, max(1, Int(request.connectSeconds * 1000)))
    // By default, retries would use the old address of a restarted pod for a minute.
    set(CURLOPT_DNS_CACHE_TIMEOUT, 1)
    if !request.reusesConnection {
      set(CURLOPT_FRESH_CONNECT, 1)
      set(CURLOPT_FORBID_REUSE, 1)
    }
    if !request.allowsProxy || request.url.isLoopback {
      castle_curl_set_string(handle, CURLOPT_PROXY, "")
    }
    if let file = request.caFile {
      castle_curl_set_string(handle, CURLOPT_CAINFO, file)
      castle_curl_set_string(handle, CURLOPT_CAPATH, nil)
    }
  }

  private func send(_ handle: UnsafeMutableRawPointer) -> CURLcode {
    // Before libcurl 7.87, a TLS write to a closed socket raises SIGPIPE. exctl needs that signal for its output.
    let previous = signal(SIGPIPE, SIG_IGN)
    defer { signal(SIGPIPE, previous) }
    castle_curl_set_string(handle, CURLOPT_CUSTOMREQUEST, request.method)
    if request.method == "HEAD" { castle_curl_set_long(handle, CURLOPT_NOBODY, 1) }
    // Given a null pointer, libcurl would read the body from standard input.
    return (request.body.isEmpty ? [0] : request.body).withUnsafeBytes { bytes in
      if request.method == "POST" || request.method == "PUT" {
        castle_curl_set_long(handle, CURLOPT_POSTFIELDSIZE, request.body.count)
        castle_curl_set_pointer(handle, CURLOPT_POSTFIELDS, bytes.baseAddress)
      }
      return curl_easy_perform(handle)
    }
  }

  // MARK: Callbacks

  private static func transfer(_ context: UnsafeMutableRawPointer?) -> CurlTransfer? {
    context.map { Unmanaged<CurlTransfer>.fromOpaque($0).takeUnretainedValue() }
  }

  private func installCallbacks(_ handle: UnsafeMutableRawPointer) {
    for option in [CURLOPT_WRITEDATA, CURLOPT_HEADERDATA, CURLOPT_PREREQDATA] {
      castle_curl_set_pointer(handle, option, Unmanaged.passUnretained(self).toOpaque())
    }
    castle_curl_set_callback(handle, CURLOPT_WRITEFUNCTION) { bytes, _, count, context in
      let chunk = UnsafeRawBufferPointer(start: bytes, count: count)
      return CurlTransfer.transfer(context)?.receive(body: chunk) == true ? count : 0
    }
    castle_curl_set_callback(handle, CURLOPT_HEADERFUNCTION) { bytes, _, count, context in
      let line = UnsafeRawBufferPointer(start: bytes, count: count)
      return CurlTransfer.transfer(context)?.receive(header: line) == true ? count : 0
    }
    castle_curl_set_prerequest(handle) { context, _, _, _, _ in
      CurlTransfer.transfer(context)?.beginSending() == true
        ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT
    }
  }

  /// Returns whether libcurl may send the request. libcurl repeats a request when a reused connection dies. For a
  /// write, the caller must make that decision.
  private func beginSending() -> Bool {
    defer { wasSent = true }
    return !wasSent || request.method == "GET" || request.method == "HEAD"
  }

  private func receive(body chunk: UnsafeRawBufferPointer) -> Bool {
    guard response.body.count + chunk.count <= request.bodyBytesMax else { return false }
    response.body.append(contentsOf: chunk)
    return true
  }

  private func receive(header line: UnsafeRawBufferPointer) -> Bool {
    headerBytes += line.count
    let text = String(decoding: line.prefix { $0 != 0x0D && $0 != 0x0A }, as: UTF8.self)
    if text.hasPrefix("HTTP/") {
      // Earlier headers belong to a proxy or an interim response.
      response.headers = [:]
    } else if let colon = text.firstIndex(of: ":") {
      response.headers[text[..<colon].lowercased()] = PlainText.trimmed(text[colon...].dropFirst())
    }
    return headerBytes <= Self.headerBytesMax
  }

  // MARK: Errors

  private func failure(
    _ code: CURLcode, detail: String, _ handle: UnsafeMutableRawPointer
  ) -> HTTPClientError {
    let reason = detail.isEmpty ? String(cString: curl_easy_strerror(code)) : detail
    switch code {
    case CURLE_OPERATION_TIMEDOUT:
      return failure(wasSent ? "timed out waiting for the response" : "timed out connecting")
    case CURLE_COULDNT_CONNECT where !request.allowsProxy:
      var number = 0
      castle_curl_get_long(handle, CURLINFO_OS_ERRNO, &number)
      return failure(number == 0 ? reason : String(cString: strerror(Int32(number))))
    case CURLE_COULDNT_CONNECT:
      // libcurl's message names the proxy, if any. Remove the elapsed time from it, so that repeated errors are
      // identical and can be suppressed.
      return failure(String(reason.split(separator: " after ").first ?? ""))
    case CURLE_GOT_NOTHING, CURLE_PARTIAL_FILE, CURLE_ABORTED_BY_CALLBACK:
      return failure("the connection was closed before the response was complete")
    case CURLE_WRITE_ERROR: return failure("the response is too large", isTransient: false)
    case CURLE_UNSUPPORTED_PROTOCOL, CURLE_WEIRD_SERVER_REPLY:
      return failure("the response is not HTTP; check the port", isTransient: false)
    case CURLE_PEER_FAILED_VERIFICATION:
      return failure(certificateProblem(reason), isTransient: false)
    case CURLE_SSL_CACERT_BADFILE:
      let file = request.caFile ?? "the system's trust store"
      return failure(
        "cannot load certificates from \(file); set \(request.caSetting) to a readable PEM file",
        isTransient: false)
    case CURLE_SSL_CONNECT_ERROR where reason.contains("wrong version number"):
      return failure("the server does not use TLS; use http://", isTransient: false)
    default: return failure(PlainText.trimmed(reason))
    }
  }

  /// libcurl has one error code for all faults of a certificate. Only its text distinguishes them.
  private func certificateProblem(_ reason: String) -> String {
    if reason.contains("has expired") || reason.contains("not yet valid") {
      return "a certificate of the server's chain is not valid now (\(reason)); "
        + "renew it, or correct this machine's clock"
    }
    guard reason.contains("subject name") || reason.contains("common name") else {
      return
        "the certificate is not trusted (\(reason)); set \(request.caSetting) to the certificate of its issuer"
    }
    let host = request.url.host
    return "the certificate does not match the name '\(host)'; use a name that the certificate "
      + "lists, or reissue it with '\(host)' as a subject alternative name"
  }

  private func failure(_ text: String, isTransient: Bool = true) -> HTTPClientError {
    HTTPClientError(
      description: "\(request.url): \(text)", wasSent: wasSent, isTransient: isTransient)
  }
}
