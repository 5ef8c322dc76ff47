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
  /// The URL path at which the proxy asks its node's daemon for the `AddressFitness` verdict. The proxy includes that
  /// verdict in its answer at `healthPath`.
  package static let fitnessPath = "/.well-known/warren/fitness"
  /// The port on the proxy's own loopback interface to which it forwards ACME challenges.
  package static let challengePort: UInt16 = 8402
  /// The source address of connections that the node relays from IPv6. Each of them begins with a PROXY header.
  package static let relaySource = "169.254.46.1"
  /// The source address that the proxy sees for clients on its node's loopback interface, because a container cannot
  /// see 127.0.0.1 as a source. It is used only if the proxy's arguments contain it.
  package static let loopbackSource = "169.254.46.3"
  /// The argument that makes Traefik read the configuration files that its node writes.
  package static let fileProviderArgument = "--providers.file.directory=\(directory)/config"

  /// The command that applies the update found by `check`. It skips the rehearsal, because a test copy of the proxy
  /// would get no routes.
  package static func updateCommand(after check: ImageCheck) -> String {
    if check.newSince != nil { return "warren stack update \(stack) --no-rehearsal" }
    let repository = check.image.prefix { $0 != "@" }.split(separator: ":").dropLast().joined(separator: ":")
    return
      "warren ingress enable --image \(repository):\(check.newerTag.isEmpty ? check.newerMajorTag : check.newerTag)"
  }
}

extension ServiceSpec {
  /// Whether this is the ingress's proxy, which is given the keys of all certificates.
  ///
  /// Security depends on the service name, which only an administrator may use; any user can set labels and arguments.
  /// Those are checked only to distinguish the proxy from a user's service that had this name before the ingress
  /// existed.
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

  /// Whether a proxy with this template accepts forwarded headers from clients on its node's loopback interface.
  package var trustsLoopback: Bool {
    container.args.contains { $0.split { $0 == "=" || $0 == "," }.contains("\(IngressProxy.loopbackSource)") }
  }
}
