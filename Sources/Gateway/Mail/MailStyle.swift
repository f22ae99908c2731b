// MailStyle: the operator's branding in emails, and their HTML version.
//
// Invariant: all text is escaped, and only addresses that the exchange has built become links.
// Not here: the text (MailComposer), the wire format (Mail).

/// A paragraph of an email.
enum MailParagraph {
  case text(String)
  /// One of the exchange's own addresses.
  case link(String)

  var plain: String {
    switch self {
    case .text(let text), .link(let text): text
    }
  }
}

/// The appearance of emails. Without a colour and a logo, they are plain text.
public struct MailStyle: Sendable {
  /// The accent colour, such as `#1d5bd0`.
  public var accent: String?
  /// The path of a PNG logo on the site. Mail clients do not show SVG.
  public var logoPath: String?
  /// The address of customer support, for the footer.
  public var supportURL: String?

  public init() {}

  /// Returns the HTML version of an email, or `nil` if there is no branding to show.
  func html(_ paragraphs: [MailParagraph], venue: String, site: PublicURL, language: String)
    -> String?
  {
    guard accent != nil || logoPath != nil else { return nil }
    let logo = logoPath.map {
      #"<img src="\#(Self.escaped(site.origin + $0))" alt="" height="28" style="vertical-align:middle"> "#
    }
    let body = paragraphs.map { paragraph in
      let text = Self.escaped(paragraph.plain)
      guard case .link = paragraph else { return "<p>\(text.replacing("\n", with: "<br>"))</p>" }
      return #"<p style="word-break:break-all"><a href="\#(text)">\#(text)</a></p>"#
    }
    return """
      <!doctype html>
      <html lang="\(language)"><body style="font:15px/1.5 sans-serif">
      <div style="max-width:560px;margin:auto;border-top:4px solid \(accent ?? "gray")">
      <p style="font-size:20px;font-weight:600">\(logo ?? "")\(Self.escaped(venue))</p>
      \(body.joined(separator: "\n"))
      </div></body></html>
      """
  }

  /// Escapes text for the content of an element or a quoted attribute.
  public static func escaped(_ text: String) -> String {
    let entities: [Unicode.Scalar: String] = [
      "&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;",
    ]
    return text.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
  }
}
