import ChildProcess
import ClusterModel
import Foundation

extension Restic {
  /// Older versions cannot open repositories of format 2.
  package static let oldestVersion = "0.14"
  package static let upgradeAdvice = upgradeAdvice(to: oldestVersion)

  static func upgradeAdvice(to version: String) -> String {
    "install restic \(version) or later in /usr/local/bin, from https://github.com/restic/restic/releases"
  }

  /// This machine's name, for errors that are shown on another machine.
  static var hostName: String {
    var name = [CChar](repeating: 0, count: 256)
    gethostname(&name, name.count - 1)
    return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }

  /// Returns the installed restic's version if it is older than `oldest`. Otherwise nil, also if restic is missing or
  /// prints no version.
  package static func outdatedVersion(needing oldest: String = oldestVersion) async -> String? {
    guard let program = SearchPath().find("restic") else { return nil }
    let exit = try? await ChildCommand(program, ["version"]).text(timeout: shortTimeout, limit: 4096)
    return exit.flatMap { outdatedVersion(in: $0.output, needing: oldest) }
  }

  /// - Parameter output: such as `restic 0.12.1 compiled with go1.18.1 on linux/amd64`.
  static func outdatedVersion(in output: String, needing oldest: String = oldestVersion) -> String? {
    guard let version = output.prefixMatch(of: /restic ([0-9.]+)/)?.1 else { return nil }
    return version.compare(oldest, options: .numeric) == .orderedAscending ? String(version) : nil
  }

  /// - Throws: `failedPrecondition` if the installed restic is too old.
  package static func requireSupportedVersion() async throws {
    guard let version = await outdatedVersion() else { return }
    throw WarrenError(.failedPrecondition, "restic \(version) is too old for backups; \(upgradeAdvice)")
  }
}
