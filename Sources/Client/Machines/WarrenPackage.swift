package import ClientKit
package import ClusterModel
import CommandKit
import Foundation
import ProgramSupport

/// The software to install on a machine: a Debian package, or the running binary, which is packaged on the machine.
package struct WarrenPackage: Equatable, Sendable {
  private static let directory = "/var/cache/warren"

  package let version: String
  let architecture: String
  /// The path of the package file, or nil to install the running binary.
  let file: String?

  static var thisProgram: WarrenPackage {
    #if arch(x86_64)
      WarrenPackage(version: WarrenVersion.current, architecture: "amd64", file: nil)
    #else
      WarrenPackage(version: WarrenVersion.current, architecture: "arm64", file: nil)
    #endif
  }

  /// Returns the packages in `files`, plus the running binary if its version matches. All must have the same version.
  ///
  /// Packages are identified by file name, because the client may have no dpkg. The machine checks their content.
  package static func choices(from files: [String]) throws(WarrenError) -> [WarrenPackage] {
    let packages = try files.map { file throws(WarrenError) in
      guard FileManager.default.isReadableFile(atPath: file) else {
        throw WarrenError(.notFound, "the package \(file) cannot be read; nothing was changed; check --package")
      }
      guard let match = file.firstMatch(of: /(?:^|\/)warren_([0-9][\w.+~-]*?)_([a-z0-9]+)\.deb$/) else {
        throw .invalid(
          "\(file) is not a package of Warren", "its name is not warren_VERSION_ARCH.deb", "check --package")
      }
      return WarrenPackage(version: String(match.1), architecture: String(match.2), file: file)
    }
    guard Set(packages.map(\.version)).count <= 1 else {
      throw .invalid("the packages have different versions", "a cluster runs one", "check --package")
    }
    return packages + (packages.allSatisfy { $0.version == thisProgram.version } ? [thisProgram] : [])
  }

  package func isOlder(than other: String) -> Bool { version.compare(other, options: .numeric) == .orderedAscending }

  /// Installs the package with its dependencies and recommendations, even if the machine turns recommendations off. The
  /// installation restarts a running daemon.
  package func install(on machine: SSHDestination) async throws {
    let path = file ?? "/proc/self/exe"
    let size = try FileHandle(forReadingFrom: URL(filePath: path)).seekToEnd()
    let updateFailure = try await Self.updateLists(on: machine)
    let script = """
      rm -rf \(Self.directory); mkdir -p \(Self.directory); cd \(Self.directory)
      trap 'rm -rf \(Self.directory)' EXIT
      cat >upload
      [ "$(stat -c %s upload)" = \(size) ] || { echo 'the upload was cut off' >&2; exit 1; }
      \(file == nil ? packagingScript : "mv upload warren.deb")
      found=$(dpkg-deb --show --showformat '${Package} ${Version} ${Architecture}' warren.deb)
      [ "$found" = \("warren \(version) \(architecture)".shellQuoted) ] || { echo "the file holds $found" >&2; exit 1; }
      export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
      # Into a file, so that a lost connection does not end dpkg half-way.
      {
        dpkg --configure -a || true
        apt-get -qy -o DPkg::Lock::Timeout=600 --no-remove --reinstall --allow-downgrades \\
          --install-recommends install ./warren.deb
      } >log 2>&1 </dev/null || { tail -n 3 log >&2; exit 1; }
      """
    do {
      try await machine.run(script, input: ScriptInput(file: path), to: "install Warren \(version)")
    } catch let error as WarrenError where error.code == .failedPrecondition {
      guard let updateFailure else { throw error }
      throw WarrenError(
        error.code, "'apt-get update' failed on \(machine) (\(updateFailure)), and then: \(error.message)")
    }
  }

  /// Runs `apt-get update`, and retries while another apt holds the lock on the package lists. That is common on a new
  /// server, and `DPkg::Lock::Timeout` does not apply to this lock.
  /// - Returns: why the update failed, or nil. A failure is not fatal: the machine may already have all dependencies.
  private static func updateLists(on machine: SSHDestination) async throws -> String? {
    let script = "apt-get -qq -o APT::Update::Error-Mode=any update 2>&1 </dev/null || echo failed"
    let deadline = ContinuousClock.now + .seconds(600)
    for attempt in 0... {
      let lines = try await machine.run(script, to: "update apt's lists").split(separator: "\n")
      guard lines.last == "failed" else { break }
      let reason = (lines.first { $0.hasPrefix("E: ") }?.dropFirst(3)).map { String($0).clipped(toBytes: 512) }
      guard reason?.hasPrefix("Could not get lock") == true, .now < deadline else { return reason ?? "no reason given" }
      if attempt.isMultiple(of: 10) { Terminal.safeNote("\(machine): waiting for another apt to finish") }
      // apt has no option to wait for this lock.
      try await Task.sleep(for: .seconds(3))
    }
    return nil
  }

  /// The script that builds the same package as `make package`, but without the manual page, completions and examples.
  private var packagingScript: String {
    let values = [
      "@PREFIX@": "/usr", "@VERSION@": version, "@ARCHITECTURE@": architecture, "@SIZE@": "0",
      "@MAINTAINER@": "Warren <root@localhost>",
    ]
    let files = [
      ("DEBIAN/control", "644", PackageResources.control), ("DEBIAN/postinst", "755", PackageResources.postinst),
      ("DEBIAN/prerm", "755", PackageResources.prerm), ("DEBIAN/postrm", "755", PackageResources.postrm),
      ("lib/systemd/system/warren.service", "644", PackageResources.warren_service),
      ("lib/systemd/system/warren-follow@.service", "644", PackageResources.follow_service),
      ("lib/systemd/system/warren-follow@.timer", "644", PackageResources.follow_timer),
    ]
    let writes = files.map { path, mode, bytes in
      let text = values.reduce(String(decoding: bytes, as: UTF8.self)) { $0.replacing($1.key, with: $1.value) }
      return "printf %s \(text.shellQuoted) >file; install -D -m \(mode) file root/\(path)"
    }
    let build = [
      "install -D -m 755 upload root/usr/bin/warren", "rm upload", "dpkg-deb -Znone --build root warren.deb >/dev/null",
    ]
    // Check glibc here: the package's control file requires only the oldest version that any build supports, and this
    // binary may need a newer one.
    let check = """
      if ldd ./upload 2>&1 | grep -q 'GLIBC_.*not found'; then
        echo 'its C library is too old for this program; upgrade the system, or use --package' >&2; exit 1
      fi
      """
    return (["umask 022", check] + writes + build).joined(separator: "\n")
  }
}

extension [WarrenPackage] {
  package var version: String { first?.version ?? "" }

  package func fitting(_ machine: Machine) throws(WarrenError) -> WarrenPackage {
    try machine.requirePackaged()
    if let package = first(where: { $0.architecture == machine.architecture }) { return package }
    throw WarrenError(
      .failedPrecondition,
      "\(machine.destination) has the architecture \(machine.architecture); nothing was changed; "
        + "add --package warren_\(version)_\(machine.architecture).deb")
  }
}
