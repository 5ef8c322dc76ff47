import ClusterModel
package import RegistryHosts

/// The machine's settings for registries. The files are read for each pull, so that a change needs no restart.
package struct RegistryConfiguration: Sendable {
  /// The `certs.d` directories to search, in order.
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
    hostDirectories: [String] = HostDirectories.standard, dockerConfigPath: String? = nil
  ) {
    self.hostDirectories = hostDirectories
    self.dockerConfigPath = dockerConfigPath
  }

  /// The servers to ask for images of `registry`, in order.
  package func endpoints(for registry: String) throws -> [RegistryEndpoint] {
    try HostDirectories(hostDirectories).endpoints(for: registry)
  }

  /// The TLS settings of a server, which may be a registry or the target of a redirect.
  package func tls(of authority: String) throws -> RegistryTLS {
    try endpoints(for: authority).first { $0.mirrorOf == nil && $0.authority == authority }?.tls ?? RegistryTLS()
  }
}
