// ListPage: one page of a list, with the cursor of the next.

/// A page, which may be short although more pages follow.
package struct ListPage<Element, Cursor> {
  package var items: [Element]
  /// The cursor of the next page, or `nil` at the end.
  package var next: Cursor?

  package init(items: [Element], next: Cursor? = nil) { (self.items, self.next) = (items, next) }
}
