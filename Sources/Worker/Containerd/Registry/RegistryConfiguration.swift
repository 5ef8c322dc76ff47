import ClusterModel

/// The machine's settings for registries. The files are read for each pull, so that a change needs no restart.
package struct RegistryConfiguration: Sendable {
  /// The `certs.d` directories to search, in order; the first with settings for a registry wins. Each has a folder per
  /// registry, with containerd's `hosts.toml` or Docker's `*.crt`, `*.cert` and `*.key` files.
  package var hostDirectories: [String]
  /// Docker's `config.json` with credentials; nil for none.
  package var dockerConfigPath: String?
  /// The cluster's login for this pull's registry. It overrides Docker's credentials, and is not sent to mirrors.
  package var login: RegistryCredential?
  package var proxies = ProxySettings()
  package var retry = RetryPolicy()
  /// Called with the error before each retry.
  var onRetry: @Sendable (WarrenError) -> Void = { _ in }
  package var downloadsAtOnce = 3

  package init(
    hostDirectories: [String] = ["/etc/containerd/certs.d", "/etc/docker/certs.d"], dockerConfigPath: String? = nil
  ) {
    self.hostDirectories = hostDirectories
    self.dockerConfigPath = dockerConfigPath
  }

  /// The servers to ask for images of `registry`, in order.
  package func endpoints(for registry: String) throws -> [RegistryEndpoint] {
    for directory in hostDirectories {
      for folder in Self.folders(for: registry).map({ "\(directory)/\($0)" }) {
        let hosts = "\(folder)/hosts.toml"
        if let text = fileText(hosts) {
          return try HostsFile.endpoints(text, path: hosts, registry: registry)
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

  /// The TLS settings of a server, which may be a registry or the target of a redirect.
  package func tls(of authority: String) throws -> RegistryTLS {
    try endpoints(for: authority).first { $0.mirrorOf == nil && $0.authority == authority }?.tls ?? RegistryTLS()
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
    let names = fileNames(in: folder).sorted()
    tls.authorities = names.filter { $0.hasSuffix(".crt") }.map { "\(folder)/\($0)" }
    tls.clients = names.filter { $0.hasSuffix(".cert") }.map { name in
      .init(certificate: "\(folder)/\(name)", key: "\(folder)/\(name.dropLast(4))key")
    }
    return tls
  }
}
