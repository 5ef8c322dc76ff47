/// What an OCI runtime is told about a container: its `config.json`.
///
/// The type has only the parts that Warren writes. https://github.com/opencontainers/runtime-spec/blob/main/config.md
package struct RuntimeSpec: Codable, Hashable, Sendable {
  package var ociVersion = "1.0.2"
  package var process: Process
  package var root: Root
  package var hostname: String?
  package var mounts: [Mount] = []
  /// The hooks of each lifecycle stage, such as `createContainer`.
  package var hooks: [String: [Hook]]?
  package var linux = Linux()

  package init(process: Process, root: Root) {
    self.process = process
    self.root = root
  }

  package struct Root: Codable, Hashable, Sendable {
    /// The root file system's path, relative to the bundle that the shim creates.
    package var path = "rootfs"
    package var readonly: Bool

    package init(readonly: Bool = false) { self.readonly = readonly }
  }

  package struct Hook: Codable, Hashable, Sendable {
    package var path: String
    package var args: [String]?
    package var env: [String]?
    /// The hook's time limit in seconds.
    package var timeout: Int?
  }

  package struct Mount: Codable, Hashable, Sendable {
    package var destination: String
    package var type: String
    package var source: String
    package var options: [String]

    package init(_ destination: String, type: String, source: String, options: [String]) {
      self.destination = destination
      self.type = type
      self.source = source
      self.options = options
    }
  }
}
