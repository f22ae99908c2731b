// BuiltInMessages: the message files in web/messages, which the node embeds.

import Foundation
import Gateway

extension Translations {
  static let builtIn: Translations = {
    let folder = URL(fileURLWithPath: #filePath + "/../../../../web/messages").standardized
    let languages = ["en", "de", "es"]
    let files = languages.map { language in
      let data = try? Data(contentsOf: folder.appendingPathComponent("\(language).json"))
      return data.flatMap { try? JSONDecoder().decode(Messages.self, from: $0) } ?? [:]
    }
    return Translations(
      Dictionary(uniqueKeysWithValues: zip(languages, files)), offering: languages)
  }()
}
