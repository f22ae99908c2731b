// The error for an invalid setting, and the ways to attribute it to a setting.
//
// Not here: reporting several errors at once (ConfigCheck).

/// An invalid setting, with a one-line message for the operator.
struct SettingError: Error, CustomStringConvertible {
  var description: String
  /// The setting to correct, if there is one.
  var setting: SettingName?
  /// The other settings whose absence can cause this error.
  var related: [SettingName]
  /// Whether `description` starts with the origin of `setting`.
  var namesOrigin = false
  /// The offending line of the configuration file, if any.
  var line: Int?

  init(
    _ description: String, in setting: SettingName? = nil, related: [SettingName] = [],
    line: Int? = nil
  ) {
    self.description = description
    self.setting = setting
    self.related = related
    self.line = line
  }
}

extension SettingValue {
  /// The origin, followed by the setting's name if the origin is a line of a file.
  var label: String { line == nil ? origin : "\(origin): \(name.rawValue)" }

  /// Returns the error for a problem with this value.
  func invalid(_ problem: String, related: [SettingName] = []) -> SettingError {
    error("\(label): \(problem)", related)
  }

  /// Returns the error for a setting that is useless without `other`. `purpose` continues the sentence.
  func needs(_ other: SettingName, _ purpose: String = "") -> SettingError {
    error("\(label) needs --\(other.rawValue)\(purpose)", [other])
  }

  /// Passes this value to `read` as a path, and attributes any error to this setting.
  func reading<Contents>(
    _ read: (_ path: String) throws(SettingError) -> Contents
  ) throws(SettingError) -> Contents {
    do throws(SettingError) {
      return try read(text)
    } catch {
      throw SettingError(error.description, in: name)
    }
  }

  private func error(_ description: String, _ related: [SettingName]) -> SettingError {
    var error = SettingError(description, in: name, related: related)
    error.namesOrigin = true
    return error
  }
}

extension SettingSources {
  /// Throws if one of `dependents` is set. Call it when `name`, which they configure, is not.
  func reject(_ dependents: [SettingName], without name: SettingName) throws(SettingError) {
    for dependent in dependents {
      if let value = self[dependent] { throw value.needs(name) }
    }
  }
}
