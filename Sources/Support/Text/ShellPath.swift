// ShellPath: detects a path in a setting that was written for a shell or for another file format.
//
// Such a path is rejected instead of corrected, because an earlier release may have stored data under its literal name.
// Not here: the settings that are paths (Node, Custody).

/// Checks paths for syntax that is not interpreted.
public enum ShellPath {
  /// Returns the error for a path that starts with `~` or a quote, or that has a comment after `;`, unless it `exists`
  /// under that literal name.
  public static func problem(_ path: String, exists: (String) -> Bool) -> String? {
    if path.contains(#/\s;/#), !exists(path) {
      return "the comment would be part of the path \(path); start it with # instead of ;"
    }
    guard let first = path.unicodeScalars.first,
      first == "~" || SettingLine.otherQuotes[first] != nil,
      !exists(String(path.prefix { $0 != "/" }))
    else { return nil }
    guard first != "~" else { return "the ~ in \(path) is not expanded; write the full path" }
    return
      "\(first == "'" ? "single" : "typographic") quotes would be part of the path \(path); remove them, "
      + "or use straight double quotes in a configuration file"
  }
}
