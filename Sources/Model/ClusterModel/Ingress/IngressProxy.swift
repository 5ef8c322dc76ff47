/// The constants that managers and nodes share about the ingress's proxy, Traefik.
package enum IngressProxy {
  package static let stack = "warren-ingress"
  package static let service = "warren-ingress_proxy"
  /// The proxy's default image. Its tag names a minor version, and so moves with each security fix.
  package static let defaultImage = "traefik:v3.7"
  /// The user and group id that the proxy runs as.
  package static let user: UInt32 = 65532
  /// The directory at which the node mounts the proxy's routes, certificates and Docker API socket.
  package static let directory = "/run/warren-ingress"
  /// The path that answers 200 on port 80, for any host name, while the proxy has its configuration and is not
  /// stopping.
  package static let healthPath = "/.well-known/warren/health"
  /// The path at which the proxy asks its node's daemon for the `AddressFitness` verdict, which it reports at
  /// `healthPath`.
  package static let fitnessPath = "/.well-known/warren/fitness"
  /// The port on the proxy's own loopback interface to which it forwards ACME challenges.
  package static let challengePort: UInt16 = 8402
  /// The source address of connections that the node relays from IPv6. Each of them begins with a PROXY header.
  package static let relaySource = "169.254.46.1"
  /// The source address that the proxy sees for clients on its node's loopback interface, if the proxy's arguments name
  /// this address. A container cannot see 127.0.0.1 as a source.
  package static let loopbackSource = "169.254.46.3"
  /// The argument that makes Traefik read the configuration files that its node writes.
  package static let fileProviderArgument = "--providers.file.directory=\(directory)/config"

  /// The command that applies the update that the check found. It skips the rehearsal, whose copy would get no routes.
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
  /// The security rests on the name: only an administrator can create a service with it, whereas any user can write
  /// labels and arguments. Labels and arguments only distinguish the proxy from a user's service that had this name
  /// before the ingress existed.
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

  /// Whether a proxy with this template lets the loopback clients of its node set forwarded headers.
  package var trustsLoopback: Bool {
    container.args.contains { $0.split { $0 == "=" || $0 == "," }.contains("\(IngressProxy.loopbackSource)") }
  }
}
