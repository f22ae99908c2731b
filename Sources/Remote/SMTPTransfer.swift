// SMTPTransfer: runs one SMTP connection with libcurl and interprets the server's replies.

import CCurl

/// Submits one message, or only connects if the message is empty. Used by one thread.
final class SMTPTransfer {
  private static let replyBytesMax = 400

  private let server: SMTPServer
  private let client: SMTPClient
  private var unsent: ArraySlice<UInt8>
  private var code = CURLE_FAILED_INIT
  private var curlError = "libcurl could not be initialised"
  /// The last reply before QUIT, with its lines joined.
  private var reply: [UInt8] = []
  private var replyCode = 0
  private var replyContinues = false
  /// The number of 220 replies: one is the greeting, and a second one accepts STARTTLS.
  private var readyReplies = 0
  private var isAuthenticated = false

  init(_ message: [UInt8], server: SMTPServer, client: SMTPClient) {
    unsent = message[...]
    self.server = server
    self.client = client
  }

  /// Whether the TLS handshake after STARTTLS failed. No part of the message has been sent then.
  var failedAtTLS: Bool { code != CURLE_OK && replyCode == 220 && readyReplies == 2 }

  var result: SMTPResult {
    // libcurl skips the login without an error if the server does not advertise AUTH.
    let skippedLogin =
      server.login != nil && !isAuthenticated
      ? "the server does not offer AUTH, so mail-user was not logged in" : nil
    if code == CURLE_OK {
      return .accepted(
        warning: skippedLogin.map { "\($0); enable AUTH there, or remove mail-user" })
    }
    var reason = curlError
    if code == CURLE_PEER_FAILED_VERIFICATION {
      reason += "; check the host in mail-url, and set mail-ca-file for a private CA"
    }
    guard replyCode >= 400 else { return .unavailable(reason) }
    let text = String(decoding: reply, as: UTF8.self)
    reason += "; the server replied: \(text)"
    let rejectedCommand = [CURLE_SEND_ERROR, CURLE_RECV_ERROR, CURLE_WEIRD_SERVER_REPLY]
    guard rejectedCommand.contains(code), readyReplies > 0, replyCode != 421 else {
      return .unavailable(reason)
    }
    if let skippedLogin { reason += " (\(skippedLogin))" }
    // A rejected sender affects every message.
    guard !curlError.hasPrefix("MAIL") else { return .unavailable(reason) }
    return SMTPReply.isPermanent(text, isToRecipient: curlError.hasPrefix("RCPT"))
      ? .rejected(reason) : .deferred(reason)
  }

  func perform(from sender: String, to recipient: String, usesTLS: Bool) {
    guard let recipients = curl_slist_append(nil, recipient) else { return }
    defer { curl_slist_free_all(recipients) }
    let error = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
    error.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    defer { error.deallocate() }
    guard let handle = curl_easy_init() else { return }
    _ = castle_curl_set_pointer(handle, CURLOPT_ERRORBUFFER, error)
    _ = castle_curl_set_string(handle, CURLOPT_MAIL_FROM, sender)
    _ = castle_curl_set_pointer(handle, CURLOPT_MAIL_RCPT, recipients)
    _ = castle_curl_set_long(handle, CURLOPT_CONNECT_ONLY, unsent.isEmpty ? 1 : 0)
    setConnection(handle)
    setCallbacks(handle)
    code = usesTLS ? setTLS(handle) : CURLE_OK
    if code == CURLE_OK { code = curl_easy_perform(handle) }
    curlError =
      error.pointee == 0 ? String(cString: curl_easy_strerror(code)) : String(cString: error)
    // Closing sends QUIT, which calls back into this object.
    withExtendedLifetime(self) { curl_easy_cleanup(handle) }
  }

  private func setConnection(_ handle: UnsafeMutableRawPointer) {
    // libcurl takes the argument of EHLO from the URL's path.
    let path = server.heloName.replacing("[", with: "%5B").replacing("]", with: "%5D")
    _ = castle_curl_set_string(handle, CURLOPT_URL, "\(server.url)/\(path)")
    _ = castle_curl_set_string(handle, CURLOPT_PROTOCOLS_STR, "smtp,smtps")
    // An empty proxy overrides the proxy variables of the environment.
    _ = castle_curl_set_string(handle, CURLOPT_PROXY, "")
    if let login = server.login {
      _ = castle_curl_set_string(handle, CURLOPT_USERNAME, login.user)
      _ = castle_curl_set_string(handle, CURLOPT_PASSWORD, login.password)
      // For a user name with a domain, libcurl would choose GSSAPI, which needs a Kerberos ticket.
      _ = castle_curl_set_string(
        handle, CURLOPT_LOGIN_OPTIONS,
        "AUTH=PLAIN;AUTH=LOGIN;AUTH=CRAM-MD5;AUTH=DIGEST-MD5;AUTH=NTLM")
    }
    _ = castle_curl_set_long(handle, CURLOPT_UPLOAD, 1)
    _ = castle_curl_set_long(handle, CURLOPT_NOSIGNAL, 1)
    _ = castle_curl_set_long(handle, CURLOPT_CONNECTTIMEOUT, 15)
    _ = castle_curl_set_long(handle, CURLOPT_TIMEOUT, 60)
    // Otherwise closing waits for a DNS lookup that is still running.
    _ = castle_curl_set_long(handle, CURLOPT_QUICK_EXIT, 1)
  }

  private func setTLS(_ handle: UnsafeMutableRawPointer) -> CURLcode {
    _ = castle_curl_set_long(handle, CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
    guard server.security == .verified else {
      _ = castle_curl_set_long(handle, CURLOPT_SSL_VERIFYPEER, 0)
      _ = castle_curl_set_long(handle, CURLOPT_SSL_VERIFYHOST, 0)
      return castle_curl_set_long(handle, CURLOPT_USE_SSL, Self.tryTLS)
    }
    let required = castle_curl_set_long(handle, CURLOPT_USE_SSL, Self.requireTLS)
    guard required == CURLE_OK, var certificates = server.trustedCertificates else {
      return required
    }
    _ = castle_curl_set_string(handle, CURLOPT_CAINFO, nil)
    _ = castle_curl_set_string(handle, CURLOPT_CAPATH, nil)
    return certificates.withUnsafeMutableBytes { bytes in
      var blob = curl_blob(data: bytes.baseAddress, len: bytes.count, flags: UInt32(CURL_BLOB_COPY))
      return castle_curl_set_pointer(handle, CURLOPT_CAINFO_BLOB, &blob)
    }
  }

  // CURLUSESSL_TRY and CURLUSESSL_ALL, which are enum cases in some versions of libcurl and macros in others.
  private static let tryTLS = 1
  private static let requireTLS = 3

  // MARK: Callbacks

  private func setCallbacks(_ handle: UnsafeMutableRawPointer) {
    let context = Unmanaged.passUnretained(self).toOpaque()
    for option in [CURLOPT_READDATA, CURLOPT_HEADERDATA, CURLOPT_XFERINFODATA] {
      _ = castle_curl_set_pointer(handle, option, context)
    }
    _ = castle_curl_set_callback(handle, CURLOPT_READFUNCTION) { bytes, size, count, context in
      let buffer = UnsafeMutableRawBufferPointer(start: bytes, count: size * count)
      return SMTPTransfer.at(context)?.fill(buffer) ?? 0
    }
    // libcurl passes each line of an SMTP reply to the header callback.
    _ = castle_curl_set_callback(handle, CURLOPT_HEADERFUNCTION) { bytes, size, count, context in
      SMTPTransfer.at(context)?.record(UnsafeRawBufferPointer(start: bytes, count: size * count))
      return size * count
    }
    _ = castle_curl_set_long(handle, CURLOPT_NOPROGRESS, 0)
    _ = castle_curl_set_progress(handle) { context, _, _, _, _ in
      SMTPTransfer.at(context)?.client.isCancelled == true ? 1 : 0
    }
  }

  private static func at(_ context: UnsafeMutableRawPointer?) -> SMTPTransfer? {
    context.map { Unmanaged<SMTPTransfer>.fromOpaque($0).takeUnretainedValue() }
  }

  private func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
    let chunk = unsent.prefix(buffer.count)
    buffer.copyBytes(from: chunk)
    unsent = unsent.dropFirst(chunk.count)
    return chunk.count
  }

  private func record(_ line: UnsafeRawBufferPointer) {
    // The text reaches logs and terminals, so only printable ASCII is kept.
    let text = line.filter { $0 >= 0x20 && $0 < 0x7F }
    guard let number = Int(String(decoding: text.prefix(3), as: UTF8.self)), number != 221 else {
      return
    }
    let joined = replyContinues ? reply + [0x20] + text.dropFirst(4) : text
    reply = Array(joined.prefix(Self.replyBytesMax))
    replyCode = number
    replyContinues = text.dropFirst(3).first == UInt8(ascii: "-")
    if number == 220, !replyContinues { readyReplies += 1 }
    if number == 235 { isAuthenticated = true }
  }
}
