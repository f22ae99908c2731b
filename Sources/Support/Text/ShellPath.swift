// ShellPath: detects a path in a setting that only a shell would read as intended.
//
// Not here: the settings that are paths (Node, Custody).

/// Checks paths for shell syntax.
public enum ShellPath {
  /// Returns the error for a path that starts with `~` or a single quote, unless its first component `exists` under
  /// that literal name.
  public static func problem(_ path: String, exists: (String) -> Bool) -> String? {
    guard path.hasPrefix("~") || path.hasPrefix("'"), !exists(String(path.prefix { $0 != "/" }))
    else { return nil }
    return path.hasPrefix("~")
      ? "the ~ in \(path) is not expanded; write the full path"
      : "single quotes would be part of the path \(path); remove them, or use double quotes in a configuration file"
  }
}
