/// Masks anything that looks like a credential when a setting is printed, since such output ends up in CI logs and
/// tickets. When in doubt, a value is masked. A variable can have any name, so its value is masked unless it is evidently
/// harmless.
enum Credentials {
  private static let mask = "***"
  private static let harmlessWords: Set = [
    "true", "false", "yes", "no", "on", "off", "enabled", "disabled", "none", "auto", "production", "development",
    "trace", "debug", "info", "notice", "warn", "warning", "error", "fatal",
  ]

  // Stored, because a literal is compiled each time it is evaluated, which takes about a millisecond. Sharing them is
  // safe: Regex is not Sendable only because it may hold closures, and these hold none.
  private nonisolated(unsafe) static let urlLogin = /:\/\/\S*@/
  private nonisolated(unsafe) static let bareLogin = /(^|\s)[\w.-]+:[^\s\/]\S*@/
  private nonisolated(unsafe) static let longWord = /[\w+=-]{20,}/
  private nonisolated(unsafe) static let secretName =
    /pass|pwd|_pw$|secret|token|key$|key_|credential|salt|webhook|dsn|jwt|auth$|auth\.users|authorization/
  /// Matches the name or option that precedes a credential in a value.
  private nonisolated(unsafe) static let start =
    #/
    (?i)
    # As in password=, "token": and --requirepass.
    (?: pass(?:word|wd|phrase)? | pwd? | secret | token | [_-]key | apikey | authorization ) ["'\]]* \s* [=:\s] \s*
    | bearer \s
    | (?:mysql|mariadb|mongo) .*? \s-p\s*
    # Notification URLs, as of Shoutrrr and Apprise, have the token in the path.
    | (?:gotify|discord|slack|telegram|tgram|pushover|ntfy)s? ://
    | redis-cli .*? \s-a\s
    | curl .*? \s(?:-u|--user)\s
    /#

  /// - Parameter key: the setting's name, such as `environment.DB_PASSWORD`.
  static func masking(_ value: String, named key: String) -> String {
    let group = key.prefix { $0 != "." }
    if group == "environment" || key.hasSuffix("].env") {
      return isHarmless(value, named: key.dropFirst(group.count + 1)) ? value : mask
    }
    let isText =
      ["labels", "command", "entrypoint", "healthcheck", "liveness", "pre_start", "post_start", "pre_stop"]
      .contains(where: key.hasPrefix) || key.hasPrefix("deploy.labels") || key.hasPrefix("x-warren.backup")
    guard isText, !value.isEmpty else { return value }
    if isSecret(name: key.dropFirst(group.count)) { return mask }
    let text = value.replacing(urlLogin, with: "://\(mask)@").replacing(longWord) {
      isRandom($0.0) ? mask : String($0.0)
    }
    // If the text has a marker such as `password=`, mask everything after it. The text's syntax is unknown, so the end
    // of the credential cannot be found.
    guard let end = text.firstMatch(of: start)?.range.upperBound, end < text.endIndex else {
      return text.replacing(bareLogin) { "\($0.1)\(mask)@" }
    }
    return text[..<end] + mask
  }

  /// Whether a variable's value is too short or too common to be a secret, or its name says that it is none.
  private static func isHarmless(_ value: String, named name: Substring) -> Bool {
    if value.isEmpty { return true }
    if isSecret(name: name) { return false }
    if harmlessWords.contains(value.lowercased()) || value.hasPrefix("/run/secrets/") { return true }
    let isNumber = value.allSatisfy { $0.isASCII && $0.isNumber }
    let namesNumber = ["PORT", "UID", "GID", "UMASK"].contains(where: name.hasSuffix)
    return isNumber && value.count <= (namesNumber ? 5 : 2) || ["TZ", "LANG"].contains(name)
  }

  /// Whether a setting with this name probably holds a credential. Names that end in `FILE` or `PATH` only hold paths.
  private static func isSecret(name: Substring) -> Bool {
    let name = name.lowercased()
    return name.contains(secretName) && !name.hasSuffix("file") && !name.hasSuffix("path")
  }

  private static func isRandom(_ text: Substring) -> Bool {
    text.count(where: \.isLetter) >= 6
      && (text.count(where: \.isNumber) >= 3
        || text.count(where: \.isUppercase) >= 6 && text.count(where: \.isLowercase) >= 6)
  }
}
