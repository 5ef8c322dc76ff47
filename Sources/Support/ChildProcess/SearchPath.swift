import Glibc

/// Where programs are looked up: the absolute directories of a `PATH`, then the system's usual ones.
package struct SearchPath: Sendable {
  private static let usual = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

  package let directories: [String]

  /// - Parameter path: nil for the `PATH` of this process.
  package init(_ path: String? = nil) {
    let text = path ?? getenv("PATH").map { String(cString: $0) } ?? ""
    // Ignore relative entries, which could resolve to a program inside the volume that is being backed up.
    let given = text.split(separator: ":").map(String.init).filter { $0.hasPrefix("/") }
    directories = given + Self.usual.filter { !given.contains($0) }
  }

  /// The value for a child's `PATH`.
  package var text: String { directories.joined(separator: ":") }

  /// Nil when the program is not installed. An absolute path is returned as it is.
  package func find(_ program: String) -> String? {
    if program.hasPrefix("/") { return program }
    return directories.lazy.map { "\($0)/\(program)" }.first { access($0, X_OK) == 0 }
  }
}
