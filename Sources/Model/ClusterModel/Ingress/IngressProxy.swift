/// The constants that managers and nodes share about the ingress's proxy, Traefik.
package enum IngressProxy {
  package static let stack = "warren-ingress"
  package static let service = "warren-ingress_proxy"
  /// The proxy's default image. The tag names a minor version, so it picks up each security fix.
  package static let defaultImage = "traefik:v3.7"
  /// The user and group id that the proxy runs as.
  package static let user: UInt32 = 65532
  /// The directory at which the node mounts the proxy's routes, certificates and Docker API socket.
  package static let directory = "/run/warren-ingress"
  /// The URL path of the proxy's health check. It answers 200 on port 80, for any host name, while the proxy is
  /// configured and is not stopping.
  package static let healthPath = "/.well-known/warren/health"
  /// The URL path at which the node's daemon tells the proxy whether the node can reach the rest of the cluster (see
  /// `AddressFitness`). The proxy's health check at `healthPath` includes that result.
  package static let fitnessPath = "/.well-known/warren/fitness"
  /// The URL path at which the node's daemon has the answer for a public client that asks for a private name.
  package static let refusalPath = "/.well-known/warren/private"
  /// The proxy forwards ACME challenge requests to this port on the loopback interface of its container.
  package static let challengePort: UInt16 = 8402
  /// The source address that the proxy sees for IPv6 clients. The node relays them over IPv4, with a PROXY header.
  package static let relaySource = "169.254.46.1"
  /// The source address that the proxy sees for clients that connect from the node's 127.0.0.1, which cannot be a
  /// source inside a container. The node uses this address only if the proxy's arguments list it as trusted.
  package static let loopbackSource = "169.254.46.3"
  /// The argument that makes Traefik read the configuration files that its node writes.
  package static let fileProviderArgument = "--providers.file.directory=\(directory)/config"

  /// The command that installs the proxy update found by `check`. The command skips the trial run on a test copy
  /// (`--no-rehearsal`), because a test copy of the proxy would get no routes.
  package static func updateCommand(after check: ImageCheck) -> String {
    if check.newSince != nil { return "warren stack update \(stack) --no-rehearsal" }
    let repository = check.image.prefix { $0 != "@" }.split(separator: ":").dropLast().joined(separator: ":")
    return
      "warren ingress enable --image \(repository):\(check.newerTag.isEmpty ? check.newerMajorTag : check.newerTag)"
  }
}

extension ServiceSpec {
  /// Whether this is the ingress proxy, which receives the private keys of all certificates.
  ///
  /// Only the name check provides security: the name is reserved for administrators, but any user can set labels and
  /// arguments. `hasProxySettings` only excludes a user's service that had this name before Warren had an ingress.
  package var isIngressProxy: Bool { name == IngressProxy.service && task.hasProxySettings }
}

extension ClusterTask {
  /// See `ServiceSpec.isIngressProxy`. A task's service name can be trusted, because the managers set it.
  package var isIngressProxy: Bool { serviceName == IngressProxy.service && spec.hasProxySettings }
}

extension TaskSpec {
  var hasProxySettings: Bool {
    container.labels[ServiceSpec.stackLabel] == IngressProxy.stack
      && container.args.contains(IngressProxy.fileProviderArgument)
  }

  /// Whether this spec makes the proxy trust forwarded headers from clients on the node's loopback interface.
  package var trustsLoopback: Bool {
    container.args.contains { $0.split { $0 == "=" || $0 == "," }.contains("\(IngressProxy.loopbackSource)") }
  }
}
