// AdminPaging: the parameters and responses of the admin API's paged lists.

import Gateway
import Support

/// The part of a list that `?offset=N&limit=N` selects.
struct OffsetPage: Sendable {
  let offset: Int
  let limit: Int

  func of<Element>(_ all: [Element]) -> [Element] { Array(all.dropFirst(offset).prefix(limit)) }

  /// Writes `next` and `total`, which is null if the count has stopped at a limit.
  func write(total: Int, isComplete: Bool = true, to w: inout JSONWriter) {
    w.field("next", optional: offset + limit < total ? offset + limit : nil)
    w.field("total", optional: isComplete ? total : nil)
  }
}

extension AdminResponse {
  /// Returns a page of `all` as `{name: [...], next, total}`, or without a page the whole list as `{name: [...]}`.
  static func list<Element>(
    _ name: StaticString, _ all: [Element], page: OffsetPage?, at index: UInt64,
    _ write: (Element, inout JSONWriter) -> Void
  ) -> Response {
    list(
      name, page?.of(all) ?? all, at: index, rest: { page?.write(total: all.count, to: &$0) }, write
    )
  }
}

extension AdminContext {
  /// Returns `?limit=N`, from 1 to 500. The default is 50.
  func pageSize() throws(AdminRequestError) -> Int {
    Int(try queryInteger("limit", in: 1...500) ?? 50)
  }

  func offsetPage() throws(AdminRequestError) -> OffsetPage {
    let offset = try queryInteger("offset", in: 0...Int64(Int32.max)) ?? 0
    return OffsetPage(offset: Int(offset), limit: try pageSize())
  }

  /// Returns `nil` if the request has neither `offset` nor `limit`, and so selects the whole list.
  func optionalPage() throws(AdminRequestError) -> OffsetPage? {
    queryText("offset") == nil && queryText("limit") == nil ? nil : try offsetPage()
  }
}
