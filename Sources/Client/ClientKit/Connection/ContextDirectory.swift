package import ClusterModel
package import ClusterSecurity
import FoundationEssentials
import Glibc
import ProgramSupport

/// The user's saved contexts (cluster connections), and the choice of the current context.
package struct ContextDirectory {
  /// The reserved context name that stands for the manager on this machine. No context file has this name.
  static let none = "default"

  package let path: String

  package init() throws(WarrenError) {
    let environment = Environment.process
    if let own = environment["XDG_CONFIG_HOME"] {
      path = "\(own)/warren"
    } else if let home = environment["HOME"] {
      path = "\(home)/.config/warren"
    } else {
      throw WarrenError(.failedPrecondition, "it is not known where this user's contexts are; HOME is not set; set it")
    }
  }

  private var contexts: String { "\(path)/contexts" }
  private var currentFile: String { "\(path)/current-context" }
  private func file(_ name: String) -> String { "\(contexts)/\(name).json" }

  package var names: [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: contexts)) ?? []).filter { $0.hasSuffix(".json") }.map {
      String($0.dropLast(5))
    }.sorted()
  }

  /// The name of the current context, or nil if none was chosen.
  package var current: String? {
    guard let bytes = try? PrivateFile(currentFile).read() else { return nil }
    let name = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).first.map(String.init)
    return name == Self.none ? nil : name
  }

  package func choose(_ name: String) throws(WarrenError) {
    if name != Self.none { _ = try bytes(name) }
    try prepare()
    try PrivateFile(currentFile).write(Array("\(name)\n".utf8))
  }

  package func keep(_ context: [UInt8], as name: String) throws(WarrenError) {
    try Self.check(name)
    try prepare()
    try PrivateFile(file(name)).write(context)
  }

  package func remove(_ name: String) throws(WarrenError) {
    _ = try bytes(name)
    guard unlink(file(name)) == 0 else {
      throw WarrenError(
        .failedPrecondition,
        "context \(name) cannot be removed; \(String(cString: strerror(errno))); check \(file(name))")
    }
    if current == name { unlink(currentFile) }
  }

  /// - Throws: `notFound`, or `unauthenticated` if the context has expired.
  package func context(_ name: String) async throws(WarrenError) -> AdminContext {
    if try sshContext(name) != nil {
      throw WarrenError(.failedPrecondition, "context \(name) uses SSH, and has no certificate; name another context")
    }
    do throws(WarrenError) { return try await AdminContext.imported(try bytes(name), now: .now) } catch {
      throw WarrenError(error.code, "context \(name): \(error.message)")
    }
  }

  func bytes(_ name: String) throws(WarrenError) -> [UInt8] {
    try Self.check(name)
    if let bytes = try PrivateFile(file(name)).read() { return bytes }
    let known = names.isEmpty ? "none was imported" : "there are \(names.joined(separator: ", "))"
    throw WarrenError(
      .notFound, "there is no context \(name); \(known); import one: warren context import \(name) FILE")
  }

  package func prepare() throws(WarrenError) {
    var made = ""
    for part in contexts.split(separator: "/") {
      made += "/\(part)"
      if mkdir(made, 0o700) != 0, errno != EEXIST {
        throw WarrenError(
          .failedPrecondition,
          "cannot make \(made); \(String(cString: strerror(errno))); set HOME to a directory of this user")
      }
    }
  }

  package static func check(_ name: String) throws(WarrenError) {
    let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    guard isPlain, !name.isEmpty, name.utf8.count <= 63, !name.hasPrefix("."), name != none else {
      throw WarrenError(
        .invalidArgument,
        "\(name.quoted) cannot be a context's name; use 1 to 63 letters, digits, '-', '_' and '.', and not \(none)")
    }
  }
}
