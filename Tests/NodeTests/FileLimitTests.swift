// FileLimitTests: the share of file descriptors that client connections may use.

import Testing

@testable import exnode

@Suite struct FileLimitTests {
  @Test(arguments: [(400, 200), (4096, 3072), (65_536, 57_344), (200_000, 175_000)])
  func `the node's reserve grows with the limit`(limit: Int, clients: Int) {
    #expect(FileLimit.clientShare(of: limit) == clients)
  }
}
