// Confirmation: asks the operator to confirm a change that is probably a mistake.

import Glibc

/// Shows `warning` and waits for "yes" on a terminal. Without a terminal it fails, and the operator must pass `--yes`.
func confirmOrFail(_ warning: String) throws(CtlFailure) {
  guard Terminal.isInteractive else {
    throw CtlFailure("\(warning), so nothing was changed; pass --yes to confirm")
  }
  print("\(warning). Type 'yes' to continue: ", terminator: "")
  fflush(nil)
  guard readLine() == "yes" else { throw CtlFailure("nothing was changed") }
}
