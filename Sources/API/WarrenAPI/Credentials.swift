/// Hides what looks like a credential in a setting that is shown, since such output ends up in CI logs and tickets.
enum Credentials {
  private static let mask = "***"

  /// - Parameter key: such as `environment.DB_PASSWORD`.
  static func masking(_ value: String, named key: String) -> String {
    let name = key.drop { $0 != "." }
    if ["environment", "labels", "deploy"].contains(key.prefix { $0 != "." }), !value.isEmpty {
      if isSecret(name: name) || value.wholeMatch(of: /[\w+\/=-]{24,}/) != nil && isRandom(value) { return mask }
    }
    var isMasking = false
    let words = value.replacing(/(:\/\/[^\s:\/@]*:)\S+@/) { "\($0.1)\(mask)@" }.fields(separator: " ").map { word in
      defer { isMasking = word.hasPrefix("-") && !word.contains("=") && isSecret(name: word) }
      return isMasking ? mask : maskingAssignments(in: word)
    }
    return words.joined(separator: " ")
  }

  /// As in `--password=x`, `?token=x&a=b` and `User=a;Password=x`.
  private static func maskingAssignments(in word: Substring) -> String {
    String(word.replacing(/([\w.-]{1,64})=([^;&,]+)/) { isSecret(name: $0.1) ? "\($0.1)=\(mask)" : String($0.0) })
  }

  /// A name that ends in `FILE` or `PATH` only says where the credential is.
  private static func isSecret(name: Substring) -> Bool {
    let name = name.lowercased()
    return name.contains(/pass|pwd|secret|token|key$|key_|credential|salt|webhook|auth$|auth\.users/)
      && !name.contains(/(file|path)$/)
  }

  private static func isRandom(_ text: String) -> Bool {
    !text.hasPrefix("/") && text.count(where: \.isNumber) >= 3 && text.count(where: \.isLetter) >= 6
  }
}
