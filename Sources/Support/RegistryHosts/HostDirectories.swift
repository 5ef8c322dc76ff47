import FoundationEssentials

/// The machine's mirrors, certificates and insecure registries, which pulls and builds both use.
package struct HostDirectories: Sendable {
  package static let standard = ["/etc/containerd/certs.d", "/etc/docker/certs.d"]

  /// The `certs.d` directories to search, in order; the first with settings for a registry wins. Each has a folder per
  /// registry, with containerd's `hosts.toml` or Docker's `*.crt`, `*.cert` and `*.key` files.
  private let paths: [String]

  package init(_ paths: [String] = standard) { self.paths = paths }

  /// The servers to ask for images of `registry`, in order.
  package func endpoints(for registry: String) throws -> [RegistryEndpoint] {
    for directory in paths {
      for folder in Self.folders(for: registry).map({ "\(directory)/\($0)" }) {
        let hosts = "\(folder)/hosts.toml"
        if let data = FileManager.default.contents(atPath: hosts) {
          return try HostsFile.endpoints(String(decoding: data, as: UTF8.self), path: hosts, registry: registry)
        }
        let tls = Self.certificates(in: folder)
        if tls != RegistryTLS() {
          var endpoint = RegistryEndpoint(registry: registry)
          endpoint.scheme = .https
          endpoint.tls = tls
          return [endpoint]
        }
      }
    }
    return [RegistryEndpoint(registry: registry)]
  }

  /// The folders to search for a registry. Like containerd, this accepts `host_5000_` for `host:5000`.
  private static func folders(for registry: String) -> [String] {
    var folders = [registry]
    if let colon = registry.lastIndex(of: ":"), registry.last != "]" {
      folders.append("\(registry[..<colon])_\(registry[registry.index(after: colon)...])_")
    }
    return folders + ["_default"]
  }

  /// https://docs.docker.com/engine/security/certificates/
  private static func certificates(in folder: String) -> RegistryTLS {
    var tls = RegistryTLS()
    let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
    tls.authorities = names.filter { $0.hasSuffix(".crt") }.map { "\(folder)/\($0)" }
    tls.clients = names.filter { $0.hasSuffix(".cert") }.map { name in
      .init(certificate: "\(folder)/\(name)", key: "\(folder)/\(name.dropLast(4))key")
    }
    return tls
  }
}
