// ProductVersion: the release number that the binaries report.
//
// Not here: behaviour versions (Schema's ExchangeSettings) and the versions of stored formats.

/// The version of Castle. Packages, manual pages and metrics all take it from here.
public enum ProductVersion {
  public static let current = "0.7.0"
}
