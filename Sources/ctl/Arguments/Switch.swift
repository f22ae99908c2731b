// Switch: an argument that turns a setting on or off.

import ArgumentParser

/// An `on` or `off` argument.
enum Switch: String, ExpressibleByArgument, CaseIterable {
  case on
  case off
}
