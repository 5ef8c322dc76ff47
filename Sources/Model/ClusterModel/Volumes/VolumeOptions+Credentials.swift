extension VolumeOptions: CustomReflectable {
  /// The options with their credentials masked. This form is displayed, and stored beside the sealed values.
  package var withoutPasswords: VolumeOptions {
    var options = VolumeOptions(values)
    options.values["o"] = values["o"].map(Self.hidingCredentials(inOptions:))
    options.values["device"] = values["device"].map(Self.hidingCredentials(inDevice:))
    return options
  }

  package var hasClearCredentials: Bool { sealed.isEmpty && withoutPasswords.values != values }

  /// The form in which the options are sealed, and sent to a node as a secret: keys and values, separated by NUL bytes.
  package var encoded: [UInt8] {
    Array(values.sorted(on: \.key).flatMap { [$0.key.utf8, $0.value.utf8] }.joined(separator: [0]))
  }

  package init(encoded: [UInt8]) {
    self.init()
    let parts = encoded.split(separator: 0, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    for index in stride(from: 1, to: parts.count, by: 2) { values[parts[index - 1]] = parts[index] }
  }

  /// Keeps the credentials out of printed and dumped values.
  package var customMirror: Mirror { Mirror(self, children: ["values": withoutPasswords.values]) }

  /// Masks the credentials in mount options. An option counts as secret by the end of its name, so `secret_key` is
  /// masked but `secretfile` is not. In a CIFS password, a doubled comma stands for a literal comma (mount.cifs(8)).
  private static func hidingCredentials(inOptions text: String) -> String {
    let option =
      #/
      (?i)
      ( (?: pass(?:word|wd|phrase)?2? | pwd | secret | key | token ) = | user(?:name)?=[^,%]*% )
      (?: "[^"]*" )? (?: ,, | [^,] )*
      /#
    return hiding(/(\/\/[^\/:%@,\[]*[:%])[^,]*(?=@)/, in: hiding(option, in: text))
  }

  /// Masks the password in `//user:password@host/share`, with or without a scheme or the slashes. `host:/@export` is
  /// left alone, because it has no password.
  private static func hidingCredentials(inDevice text: String) -> String {
    if text.hasPrefix("/"), !text.hasPrefix("//") { return text }
    let login = /(?s)^((?:[^\/@]*:)?\/\/[^\/:%@\[]*[:%]|[^\/:%@\[]+[:%](?!\/)).*(?=@)/
    return hidingCredentials(inOptions: hiding(login, in: text))
  }

  /// Replaces each match with its captured prefix and `***`. It matches Unicode scalars and not characters, because a
  /// password may begin with a combining mark.
  private static func hiding(_ pattern: Regex<(Substring, Substring)>, in text: String) -> String {
    var result = String.UnicodeScalarView()
    var position = text.startIndex
    for match in text.matches(of: pattern.matchingSemantics(.unicodeScalar)) {
      result += text.unicodeScalars[position..<match.1.endIndex]
      result += "***".unicodeScalars
      position = match.range.upperBound
    }
    result += text.unicodeScalars[position...]
    return String(result)
  }
}
