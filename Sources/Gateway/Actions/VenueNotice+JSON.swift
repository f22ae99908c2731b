// VenueNotice+JSON: the JSON form of a notice, which the customer API and the admin API share.

import Schema
import Support

extension VenueNotice {
  /// Writes the notice as JSON, for the web page and the admin API.
  public func write(to w: inout JSONWriter) {
    w.object {
      $0.field("text", text)
      $0.field("begins", begins)
      $0.field("ends", ends)
      $0.field("stops", stops)
    }
  }
}
