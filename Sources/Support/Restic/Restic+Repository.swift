import ChildProcess
package import ClusterModel
import Crypto
import Foundation

extension Restic {
  /// Checks that the repository can be opened, with a short timeout.
  /// - Parameter writing: whether to take a lock too, which shows that the repository is writable.
  package func probe(writing: Bool = true) async throws {
    try await run(["cat", "config"] + (writing ? [] : ["--no-lock"]), timeout: Self.shortTimeout)
  }

  /// Checks that the repository is writable, as `probe` does, and prepares a series of uploads.
  package mutating func openForUploads() async throws {
    struct Key: Decodable {
      var id: String
      var current: Bool
    }
    // Each key that restic tries costs up to half a second of CPU, in every run, and the owner's key may come first.
    let keys: [Key] = try decode(try await output(of: ["key", "list", "--json"], timeout: Self.shortTimeout))
    keyHint = keys.first(where: \.current)?.id
    // The first search for placeholders runs restic for each index file, so do it before each upload adds one. After an
    // error, `confirm` searches again.
    _ = try? await placeholderPacks(DamageMarks())
  }

  /// Removes the data that no snapshot needs. A prune blocks backups, and restic refuses to prune while a snapshot is
  /// damaged.
  package func prune(after listing: Listing) async throws {
    try await forget(listing.marks.records)
    try await run(["prune"])
  }

  package func forget(_ ids: [String]) async throws {
    if ids.isEmpty { return }
    for start in stride(from: 0, to: ids.count, by: Self.mostArguments) {
      let exit = try await runUnlocked(["forget"] + ids[start...].prefix(Self.mostArguments), timeout: Self.longTimeout)
      if exit.status != 0, !repository.hasPrefix("rest:") || exit.messages.isLocked {
        throw exit.messages.error(status: exit.status, of: self)
      }
    }
    // restic 0.18 exits with 0 when a server refuses the deletions.
    guard repository.hasPrefix("rest:"), try await !Set(self.ids(of: "snapshots")).isDisjoint(with: ids) else { return }
    throw appendOnly
  }

  var appendOnly: WarrenError {
    WarrenError(
      .failedPrecondition,
      "\(repository) refuses deletions; run its server without --append-only while you repeat the command")
  }

  /// Whether the repository is a directory on the file system of this path.
  package func sharesDisk(with path: String) -> Bool {
    func device(of path: String) -> dev_t? {
      var status = stat()
      return stat(path, &status) == 0 ? status.st_dev : nil
    }
    return repository.hasPrefix("/") && device(of: repository).map { $0 == device(of: path) } == true
  }

  /// Opens or creates a destination's two repositories, `cluster` and `volumes`. Adds a key to `volumes` with a
  /// separate password for the nodes. Safe to repeat after an interruption.
  /// - Parameter creating: whether to create a missing repository. If false, a missing repository is an error.
  /// - Returns: the password for the nodes.
  package static func prepare(_ owner: BackupAccess, creating: Bool) async throws -> String {
    try await requireSupportedVersion()
    let cluster = Restic(owner, .cluster)
    let volumes = Restic(owner, .volumes)
    // Open `volumes` first, so that a wrong password is detected before the `cluster` repository is created.
    let isNew = try await volumes.open(creating: creating)
    _ = try await cluster.open(creating: creating)
    var node = owner
    node.password = try await cluster.derivedPassword()
    if !isNew {
      do {
        try await Restic(node, .volumes).probe()
        return node.password
      } catch let error as WarrenError where error.code == .permissionDenied {}
    }
    let files = PrivateDirectory(for: "restic")
    defer { files.remove() }
    let file = try files.write(Array(node.password.utf8), as: "password")
    try await volumes.run(["key", "add", "--user", "warren-nodes", "--new-password-file", file], timeout: shortTimeout)
    return node.password
  }

  /// - Returns: whether the repository had to be created.
  private func open(creating: Bool) async throws -> Bool {
    do {
      try await probe()
      return false
    } catch let error as WarrenError where error.code == .notFound && creating {
      try await run(["init"], timeout: .seconds(180))
      return true
    }
  }

  /// Returns the password for the nodes. It is derived from the master key, so it reveals nothing about the owner's
  /// password. It must not change: each new password adds a key to the repository, and restic tries at most 20 keys.
  package func derivedPassword() async throws -> String {
    let key = try await masterKey()
    let code = HMAC<SHA256>.authenticationCode(for: Data("warren nodes".utf8), using: SymmetricKey(data: key.encrypt))
    return Data(code).base64EncodedString()
  }

  /// Decodes restic's JSON output. Skips any lines before it, such as the progress that restic 0.19.0 prints.
  func decode<Value: Decodable>(_ output: [UInt8]) throws -> Value {
    let decoder = JSONDecoder()
    var rest = Data(output)
    while !rest.isEmpty {
      if let value = try? decoder.decode(Value.self, from: rest) { return value }
      rest = rest.drop { $0 != UInt8(ascii: "\n") }.dropFirst()
    }
    throw unreadableAnswer
  }

  var unreadableAnswer: WarrenError {
    WarrenError(.failedPrecondition, "cannot read restic's answer about \(repository); use restic 0.14 or later")
  }
}
