// DataDirectory+Repair: rewrites the small files that a node reads only when it starts.
//
// Invariant: a missing file is never created, because the directory may no longer be the one that was opened.
// Not here: the log and the state store (their scrubs), the boot file, which is rewritten every minute (BootFile).

import Disk

extension DataDirectory {
  /// Reads the identity and the state pointer from the device, and rewrites them from memory if they are corrupt. Do
  /// not call this after the state store has been replaced.
  ///
  /// - Returns: the paths of the rewritten files.
  /// - Throws: if a file is missing or cannot be written.
  public func repairFiles() throws(StorageError) -> [String] {
    var repaired: [String] = []
    func repair(_ name: String, with bytes: [UInt8], isIntact: ([UInt8]) -> Bool)
      throws(StorageError)
    {
      let file = try disk.open(DiskPath.join(path, name), writable: false)
      do throws(StorageError) {
        if isIntact(try file.onDevice().read(at: 0, count: 4096)) { return }
      } catch {
        guard error.isCorruption else { throw error }
      }
      try disk.replace(file.path, with: bytes)
      repaired.append(file.path)
    }
    try repair("identity", with: Self.encode(logIdentity, epoch: epoch)) {
      (try? Self.decode($0)) != nil
    }
    let pointer = StatePointer(name: DiskPath.name(of: statePath), installed: installed)
    guard pointer != .initial else { return repaired }
    try repair(StatePointer.fileName, with: pointer.encoded) {
      (try? StatePointer(decoding: $0)) != nil
    }
    return repaired
  }
}
