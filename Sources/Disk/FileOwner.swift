// FileOwner: makes the files that root creates in a service's directory belong to that service.
//
// Invariants:
//   * a file has its owner from its creation, so an interrupted command leaves none that belongs to root
//   * root keeps its privileges, and can still read its own backups and credentials
//   * no user gets root's files by taking their name first in a directory such as /tmp
//   * nothing changes for any other user
// Not here: existing files, whose owner only an operator changes.

import CLinux
import Glibc
import Synchronization

/// The user to whom a file belongs.
public struct FileOwner {
  var user: uid_t
  var group: gid_t

  /// See `Disk.adoptOwner` and `LinuxDisk.adoptOwner(ofSecret:)`.
  static func adopt(of path: String, isSecret: Bool = false) throws(StorageError) {
    guard geteuid() == 0 else { return }
    let service = Self.service(at: path).flatMap {
      isSecret && account(named: Self.name(of: $0.user)) == nil ? nil : $0
    }
    // The first call is not made without need, because a sandbox may end the process for it.
    guard service != nil || hasAdopted.load(ordering: .relaxed) else { return }
    hasAdopted.store(true, ordering: .relaxed)
    let owner = service ?? FileOwner(user: 0, group: getegid())
    if cl_create_files_as(owner.user, owner.group) { return }
    // In a container without privileges, root may itself be the service, on a volume of another user.
    guard owner.user != 0, status(path)?.st_uid == owner.user else { return }
    let name = name(of: owner.user)
    throw StorageError(
      path, "belongs to \(name), for whom root cannot create files here; run this as \(name)")
  }

  private static let hasAdopted = Atomic(false)

  /// Returns the owner of `path`, or else of the nearest directory above it. Returns `nil` if that is root.
  private static func service(at path: String) -> FileOwner? {
    guard !mayBePlanted(path) else { return nil }
    var found = status(path)
    if found == nil || found?.st_uid == 0 {
      found = nearest(DiskPath.parent(of: path) ?? ".")?.status
    }
    guard let found else { return nil }
    if found.st_uid != 0 { return FileOwner(user: found.st_uid, group: found.st_gid) }
    // The package's directories in /etc, and a pod's volume, belong to root and to the service's group.
    return account(named: groupName(of: found.st_gid)).flatMap {
      $0.group == found.st_gid ? $0 : nil
    }
  }

  /// Returns whether `path` leads through another user's entry in a directory such as /tmp, where anyone can make one.
  private static func mayBePlanted(_ path: String) -> Bool {
    var absolute = path
    if !path.hasPrefix("/") {
      guard let current = getcwd(nil, 0) else { return true }
      defer { free(current) }
      absolute = String(cString: current) + "/" + path
    }
    let shared = S_ISVTX | S_IWOTH
    var directory = "/"
    for name in absolute.split(separator: "/") {
      var entry = stat()
      guard lstat(directory + name, &entry) == 0, let parent = status(directory) else { break }
      if entry.st_uid != 0, parent.st_mode & shared == shared { return true }
      directory += name + "/"
    }
    return false
  }

  /// Explains a denied access to `path`. `directory` contains all files of the service, if it is known.
  public static func remedy(for path: String, in directory: String?) -> String {
    let own = name(of: geteuid())
    guard let (blocker, found) = nearest(path) else { return "give \(own) access to it" }
    let subject = blocker == path ? "it" : blocker
    guard found.st_uid != geteuid() else {
      let mode = String(found.st_mode & 0o777, radix: 8)
      return "\(subject) has mode 0\(mode); let its owner \(own) read and write it"
    }
    let problem =
      "\(subject) belongs to \(name(of: found.st_uid)), but this program runs as \(own)"
    guard found.st_uid == 0 else { return "\(problem); run it as the owner" }
    guard let directory, blocker.hasPrefix(directory) else {
      return "\(problem); give \(own) access, or change the owner with chown"
    }
    return "\(problem); run `chown -R \(own) \(directory)`"
  }

  /// Returns `path`, or the nearest directory above it that can be looked up.
  private static func nearest(_ path: String) -> (path: String, status: stat)? {
    if let found = status(path) { return (path, found) }
    return path == "." || path == "/" ? nil : nearest(DiskPath.parent(of: path) ?? ".")
  }

  private static func status(_ path: String) -> stat? {
    var found = stat()
    return stat(path, &found) == 0 ? found : nil
  }

  // MARK: The user database

  private static let entryBytes = 16 << 10

  /// Returns a user's name, or its number if it has none.
  private static func name(of user: uid_t) -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: entryBytes) { buffer in
      var (entry, result) = (passwd(), UnsafeMutablePointer<passwd>?.none)
      guard let start = buffer.baseAddress else { return "\(user)" }
      getpwuid_r(user, &entry, start, buffer.count, &result)
      return result == nil ? "\(user)" : String(cString: entry.pw_name)
    }
  }

  private static func groupName(of id: gid_t) -> String {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: entryBytes) { buffer in
      var (entry, result) = (Glibc.group(), UnsafeMutablePointer<Glibc.group>?.none)
      guard let start = buffer.baseAddress else { return "" }
      getgrgid_r(id, &entry, start, buffer.count, &result)
      return result == nil ? "" : String(cString: entry.gr_name)
    }
  }

  /// Returns one of the package's users. Other groups, such as that of /var/log, must not get Castle's files.
  private static func account(named name: String) -> FileOwner? {
    guard name == "castle" || name.hasPrefix("castle-") else { return nil }
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: entryBytes) { buffer in
      var (entry, result) = (passwd(), UnsafeMutablePointer<passwd>?.none)
      guard let start = buffer.baseAddress else { return nil }
      getpwnam_r(name, &entry, start, buffer.count, &result)
      return result == nil ? nil : FileOwner(user: entry.pw_uid, group: entry.pw_gid)
    }
  }
}
