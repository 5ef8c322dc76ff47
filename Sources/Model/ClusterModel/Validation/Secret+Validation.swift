extension ClusterSecret.Kind {
  private static let longestName = 128

  /// Validates the name of a secret or a config, which is also used as a file name.
  package func validate(name: String) throws(WarrenError) {
    if name.isName(upTo: Self.longestName) { return }
    throw WarrenError(
      .invalidArgument,
      "\(noun) name \(name.quoted) is not valid; use 1 to \(Self.longestName) letters, digits, dots, hyphens and "
        + "underscores, beginning with a letter or digit")
  }

  package func validate(size: Int) throws(WarrenError) {
    if size <= maximumBytes { return }
    throw .invalid(
      "the value is too large", "a \(noun) holds at most \(ByteCount.text(Int64(maximumBytes)))", "use a smaller one")
  }
}

extension ContainerSpec {
  private static let mostSecretReferences = 128
  private static let longestVariableName = 255

  func validateSecretReferences() throws(WarrenError) {
    let references = secretReferences
    try references.validateCount(atMost: Self.mostSecretReferences, of: "secrets and configs")
    var paths = Set(mounts.map(\.target.normalisedPath))
    var variables: Set<String> = []
    for (use, reference) in references {
      try use.kind.validate(name: reference.name)
      let target = reference.target
      let what = "\(use.kind.noun) \(reference.name) cannot be used as \(target.quoted)"
      if use == .environment {
        let isName = target.unicodeScalars.allSatisfy { $0.value > 0x20 && $0.value != 0x7F && $0 != "=" }
        if !isName || !(1...Self.longestVariableName).contains(target.utf8.count) {
          throw .invalid(what, "that is not the name of an environment variable", "write it as VARIABLE=SECRET")
        }
        if !variables.insert(target).inserted { throw .invalid(what, "two secrets set this variable", "set it once") }
        continue
      }
      if !target.isCleanAbsolutePath || target.normalisedPath == "/" || target.hasSuffix("/") {
        throw .invalid(what, "that is not the absolute path of a file", "give one without .. and without a final /")
      }
      if !paths.insert(target.normalisedPath).inserted {
        throw .invalid(what, "something else is mounted there", "mount each target once")
      }
      if reference.mode > 0o777 { throw .invalid(what, "its mode is out of range", "use 0000 to 0777") }
      if reference.uid == .max || reference.gid == .max {
        throw .invalid(what, "its uid or gid is out of range", "use a smaller one")
      }
    }
  }
}
