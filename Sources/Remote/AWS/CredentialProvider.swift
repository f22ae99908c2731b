// CredentialProvider: returns the current credentials, and refreshes temporary ones before they expire.
//
// Invariant: the source is selected for each request, so keys in a file can be rotated under a running process.
// Not here: the order of sources (CredentialSource), the requests for credentials (CredentialFetcher).

import Synchronization

/// The cache of temporary credentials. Safe to use from several threads.
final class CredentialProvider: Sendable {
  /// How long before expiry credentials are refreshed. EC2 offers new credentials at least five minutes before the old
  /// ones expire.
  private static let refreshMarginSeconds = 300
  private static let failedRefreshPauseSeconds = 10

  private struct Cached {
    let source: CredentialSource
    let credentials: AWSCredentials
    var refreshTime: Int
  }

  private let host: any AWSHost
  private let fetcher: CredentialFetcher
  private let cache = Mutex<Cached?>(nil)

  /// Throws if the credentials are known to be missing or misconfigured. Uses no network.
  init(_ host: any AWSHost, _ settings: AWSSettings) throws(BucketFailure) {
    self.host = host
    fetcher = CredentialFetcher(host: host, settings: settings)
    // Another process may write the credentials file after this one has started.
    let file = host.variable("AWS_SHARED_CREDENTIALS_FILE")
    if file == nil || file == "/dev/null" { _ = try CredentialSource.select(host) }
  }

  func current() throws(BucketFailure) -> AWSCredentials {
    let source = try CredentialSource.select(host)
    if case .keys(let keys) = source { return keys }
    return try cache.withLock { cached throws(BucketFailure) in try refresh(&cached, from: source) }
  }

  /// Makes the next call of `current` fetch new credentials.
  func invalidate() { cache.withLock { $0?.refreshTime = 0 } }

  private func refresh(
    _ cached: inout Cached?, from source: CredentialSource
  ) throws(BucketFailure) -> AWSCredentials {
    if cached?.source != source { cached = nil }
    if let cached, host.now() < cached.refreshTime { return cached.credentials }
    do throws(BucketFailure) {
      let credentials = try fetcher.fetch(source)
      // Short-lived credentials are used for half of their lifetime.
      let refreshTime = credentials.expiry.map {
        max($0 - Self.refreshMarginSeconds, (host.now() + $0) / 2)
      }
      cached = Cached(source: source, credentials: credentials, refreshTime: refreshTime ?? .max)
      return credentials
    } catch {
      guard let previous = cached?.credentials else { throw error }
      let expiry = previous.expiry ?? .max
      guard host.now() < expiry else {
        var failure = error
        failure.isTransient = true
        throw failure
      }
      cached?.refreshTime = min(host.now() + Self.failedRefreshPauseSeconds, expiry)
      return previous
    }
  }
}
