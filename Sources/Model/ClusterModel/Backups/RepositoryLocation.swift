/// Where a backup repository is, parsed from restic's notation.
package enum RepositoryLocation: Hashable, Sendable {
  case directory(String)
  case sftp(user: String?, host: String, port: UInt16?)
  case s3
  case rest

  /// - Throws: `invalidArgument`. The message does not quote `text`, which may contain a password.
  package init(_ text: String) throws(WarrenError) {
    let isPrintable = text.utf8.count <= 1024 && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f }
    guard isPrintable, let location = Self.parse(text) else {
      throw .invalid(
        "the repository is not valid", "it must be an absolute directory, SFTP, S3 or REST, without credentials",
        "use /mnt/backup, sftp:USER@HOST:/PATH, sftp://USER@HOST:PORT//PATH, s3:https://HOST/BUCKET "
          + "or rest:https://HOST/PATH")
    }
    self = location
  }

  /// Rejects a user or host that has spaces, quotes or a leading dash, because both are passed to ssh as arguments.
  private static func parse(_ text: String) -> Self? {
    if text.hasPrefix("/") { return text.isCleanAbsolutePath && text.normalisedPath != "/" ? .directory(text) : nil }
    let url = #/sftp://(?:(\w[\w.-]*)@)?(\w[\w.-]*|\[[0-9A-Fa-f:]+\])(?::([0-9]+))?/[^?#]+/#
    if let match = text.wholeMatch(of: url) {
      let port = match.3.map { UInt16($0) ?? 0 }
      let host = String(match.2).filter { !"[]".contains($0) }
      return port == 0 ? nil : .sftp(user: match.1.map(String.init), host: host, port: port)
    }
    if let match = text.wholeMatch(of: #/sftp:(?:(\w[\w.-]*)@)?(\w[\w.-]*):[^~@:][^@:]*/#) {
      return .sftp(user: match.1.map(String.init), host: String(match.2), port: nil)
    }
    if text.wholeMatch(of: #/rest:https?://[\w.:\[\]-]+(/[\w.~/-]*)?/#) != nil { return .rest }
    return text.wholeMatch(of: #/s3:(?:https?://)?[\w.:\[\]-]+/\w[^@?#]*/#) == nil ? nil : .s3
  }
}
