/// What managers and nodes agree on about the ingress's Traefik.
package enum IngressProxy {
  package static let stack = "warren-ingress"
  package static let service = "warren-ingress_proxy"
  package static let defaultImage = "traefik:v3.7.9"
  /// The user and group id that it runs as.
  package static let user: UInt32 = 65532
  /// Where its node mounts its routes, its certificates and its Docker API socket.
  package static let directory = "/run/warren-ingress"
  /// Answers 200 on port 80, for any host name, while the proxy has its configuration and is not stopping.
  package static let healthPath = "/.well-known/warren/health"
  /// The proxy asks its daemon here for the verdict of `AddressFitness`, which its health URL passes on to others.
  package static let fitnessPath = "/.well-known/warren/fitness"
  /// It forwards ACME challenges to this port of its own loopback interface.
  package static let challengePort: UInt16 = 8402
  /// The source of the connections that its node relays from IPv6, each of which begins with a PROXY header.
  package static let relaySource = "169.254.46.1"
  /// The source of its node's loopback clients, if its arguments name this address. A container cannot see 127.0.0.1.
  package static let loopbackSource = "169.254.46.3"
  /// The argument that makes Traefik read its node's files.
  package static let fileProviderArgument = "--providers.file.directory=\(directory)/config"
}

extension ServiceSpec {
  /// Whether this is the ingress's proxy, which is handed the keys of all certificates.
  ///
  /// The name decides: only an administrator can create a service that has it, whereas any user writes labels and
  /// arguments. Those only tell the proxy from a user's service that had this name before the ingress existed.
  package var isIngressProxy: Bool { name == IngressProxy.service && task.hasProxySettings }
}

extension ClusterTask {
  /// See `ServiceSpec.isIngressProxy`. The managers set a task's service name.
  package var isIngressProxy: Bool { serviceName == IngressProxy.service && spec.hasProxySettings }
}

extension TaskSpec {
  var hasProxySettings: Bool {
    container.labels[ServiceSpec.stackLabel] == IngressProxy.stack
      && container.args.contains(IngressProxy.fileProviderArgument)
  }

  /// Whether a proxy with this template lets the loopback clients of its node set forwarded headers.
  package var trustsLoopback: Bool {
    container.args.contains { $0.split { $0 == "=" || $0 == "," }.contains("\(IngressProxy.loopbackSource)") }
  }
}
