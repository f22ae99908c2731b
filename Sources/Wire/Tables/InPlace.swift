// InPlace: a marker field that makes Swift pass the enclosing type by address.
//
// Swift copies a large struct of plain fields on every call to a non-mutating method that is not
// inlined. That was measured at 1,360 bytes, several times per command. An address-only field
// prevents the copy.
// Not here: the types that use it.

/// Add a field of this type to a large struct to stop method calls from copying the struct.
public struct InPlace: ~Copyable, Sendable {
  // An existential is address-only, and so is any type that contains one.
  private let nothing: any Sendable = ()

  public init() {}
}
