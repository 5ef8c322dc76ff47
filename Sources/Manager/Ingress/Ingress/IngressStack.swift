package import ClusterModel
import FoundationEssentials
import WarrenAPI

/// The ingress proxy's stack, available both as a service spec and as an equivalent Compose file.
package struct IngressStack {
  package static let labels = [ServiceSpec.stackLabel: IngressProxy.stack]
  package static let network = "\(IngressProxy.stack)_default"

  /// The time in which a request's body must arrive. Traefik's default would end an upload after 60 s.
  private static let readTimeout = "1h"

  private static let arguments = [
    "--global.checkNewVersion=false",
    "--log.noColor=true",
    "--ping.manualRouting=true",
    "--entrypoints.web.address=:80",
    "--entrypoints.web.allowACMEByPass=true",
    "\(readTimeoutOption(of: "web"))=\(readTimeout)",
    "--entrypoints.websecure.address=:443",
    "--entrypoints.websecure.asDefault=true",
    "--entrypoints.websecure.http.tls=true",
    "\(readTimeoutOption(of: "websecure"))=\(readTimeout)",
    // Disable connection reuse: behind a virtual IP, a reused connection would stick to a stopping or dead task.
    "--serversTransport.maxIdleConnsPerHost=-1",
    "--serversTransport.forwardingTimeouts.dialTimeout=2s",
    "--providers.providersThrottleDuration=500ms",
    IngressProxy.fileProviderArgument,
    "--providers.swarm.endpoint=unix://\(IngressProxy.directory)/docker.sock",
    "--providers.swarm.refreshSeconds=2",
    // The default rule matches nothing. Otherwise Traefik would publish a service that has no rule under its own name.
    "--providers.swarm.defaultRule=ClientIP(`0.0.0.0`)",
  ]

  /// Allows ports in TIME_WAIT to be reused. With one connection for each request, the ports would otherwise run out at
  /// about 470 requests a second.
  private static let sysctl = "net.ipv4.tcp_tw_reuse=1"

  package private(set) var spec: ServiceSpec

  /// - Parameter deployed: the running proxy, whose image, arguments, environment, ports and constraints are kept.
  package init(following deployed: ServiceSpec? = nil) {
    var container = ContainerSpec(image: deployed?.task.container.image ?? IngressProxy.defaultImage)
    container.args = deployed?.task.container.args ?? Self.arguments
    container.env = deployed?.task.container.env ?? []
    container.labels = Self.labels
    container.user = "\(IngressProxy.user):\(IngressProxy.user)"
    container.readOnly = true
    container.capDrop = ["ALL"]
    // Middlewares that buffer need a writable /tmp.
    container.mounts = [Mount(kind: .tmpfs, target: "/tmp")]
    container.options.sysctls = [Self.sysctl]
    // Longer than the 10 s that Traefik waits for open requests when it stops.
    container.stopGrace = .seconds(15)
    var task = TaskSpec(container: container)
    task.networks = [NetworkAttachment(name: Self.network)]
    task.networkAliases = ["proxy"]
    task.ports = deployed?.task.ports ?? [80, 443].map { PublishedPort(hostPort: $0, containerPort: $0) }
    task.placement.constraints = deployed?.task.placement.constraints ?? []
    task.readiness = HealthCheck(.http(port: 80, path: IngressProxy.healthPath))
    task.readiness?.startPeriod = .seconds(60)
    task.liveness = task.readiness
    spec = ServiceSpec(name: IngressProxy.service, mode: .global, task: task)
    spec.labels = Self.labels
    if deployed == nil || deployed?.imageUpdates == ImageUpdatePolicy() { spec.imageUpdates = ImageUpdatePolicy() }
  }

  static func trustedProxies(in arguments: [String]) -> [String] {
    values(of: "--entrypoints.web.forwardedHeaders.trustedIPs", in: arguments)
      .filter { $0 != IngressProxy.loopbackSource }
  }

  /// Returns the arguments, changed so that Traefik trusts forwarded headers only from `networks`.
  package static func arguments(_ arguments: [String], trusting networks: [String]) -> [String] {
    let trusted = networks + (includesLoopback(networks) ? [IngressProxy.loopbackSource] : [])
    return ["web", "websecure"].reduce(arguments) {
      setting("--entrypoints.\($1).forwardedHeaders.trustedIPs", to: trusted, in: $0)
    }
  }

  package static func includesLoopback(_ networks: [String]) -> Bool {
    networks.contains { $0.hasPrefix("127.") || $0 == "::1" || $0 == "::1/128" }
  }

  /// Returns the proxy's template with IPv6 enabled. The node's relay passes clients' addresses by the PROXY protocol.
  package static func withIPv6(_ proxy: TaskSpec) -> TaskSpec {
    var proxy = proxy
    guard proxy.network == .bridge else { return proxy }
    for entryPoint in ["web", "websecure"] {
      let option = "--entrypoints.\(entryPoint).proxyProtocol.trustedIPs"
      let trusted = (values(of: option, in: proxy.container.args) + [IngressProxy.relaySource]).distinct(by: \.self)
      proxy.container.args = setting(option, to: trusted, in: proxy.container.args)
    }
    for index in proxy.ports.indices where proxy.ports[index].hostIP.isEmpty { proxy.ports[index].servesIPv6 = true }
    return proxy
  }

  /// Returns the arguments with a read timeout for port 80, which releases before 0.6.0 did not set. A timeout that the
  /// user has set is kept.
  package static func withReadTimeout(_ arguments: [String]) -> [String] {
    let option = readTimeoutOption(of: "web")
    return values(of: option, in: arguments).isEmpty ? setting(option, to: [readTimeout], in: arguments) : arguments
  }

  private static func readTimeoutOption(of entryPoint: String) -> String {
    "--entrypoints.\(entryPoint).transport.respondingTimeouts.readTimeout"
  }

  /// Returns an option's comma-separated values. Like Traefik, this ignores the case of the option's name.
  private static func values(of option: String, in arguments: [String]) -> [String] {
    let given = arguments.map(\.keyAndValue).filter { $0.key.lowercased() == option.lowercased() }
    return given.flatMap { $0.value.split(separator: ",").map(String.init) }
  }

  /// Sets an option, or returns the arguments unchanged if it already has these values, so the proxy is not restarted.
  private static func setting(_ option: String, to values: [String], in arguments: [String]) -> [String] {
    if self.values(of: option, in: arguments) == values { return arguments }
    return arguments.filter { $0.keyAndValue.key.lowercased() != option.lowercased() }
      + (values.isEmpty ? [] : ["\(option)=\(values.joined(separator: ","))"])
  }

  /// - Parameter deployed: the running proxy's spec, or nil for the file that `ingress enable` would deploy.
  package static func composeFile(of deployed: ServiceSpec?) throws -> String {
    let stack = IngressStack(following: deployed)
    let differences = try SpecFields.differences(stack.spec, deployed ?? stack.spec)
    let notes = differences.map { "# Changed in the running proxy, but not in this file: \($0)\n" }
    return try notes.joined() + stack.composeFile()
  }

  private func composeFile() throws -> String {
    let container = spec.task.container
    return """
      name: \(IngressProxy.stack)
      services:
        proxy:
          image: \(try Self.scalar(container.image))
          command:\(try Self.list(container.args, indent: 6))
          environment:\(try Self.list(container.env, indent: 6))
          ports:\(try spec.task.ports.map(Self.item).joined())
          user: "\(container.user)"
          read_only: true
          cap_drop: [ALL]
          tmpfs: [/tmp]
          sysctls: [\(Self.sysctl)]
          stop_grace_period: 15s
          x-warren:\(spec.imageUpdates == nil ? "" : "\n      update: notify")
            readiness: http://:80\(IngressProxy.healthPath)
            readiness_start_period: 60s
            liveness: http://:80\(IngressProxy.healthPath)
            liveness_start_period: 60s
          deploy:
            mode: global
            placement:
              constraints:\(try Self.list(spec.task.placement.constraints, indent: 10))

      """
  }

  private static func item(for port: PublishedPort) throws -> String {
    var fields = ["target: \(port.containerPort)"]
    if !port.isAssigned { fields.append("published: \(port.hostPort)") }
    if port.transport == .udp { fields.append("protocol: udp") }
    if !port.hostIP.isEmpty { fields.append("host_ip: \(try scalar(port.hostIP))") }
    return "\n      - {\(fields.joined(separator: ", ")), mode: \(port.isMesh ? "ingress" : "host")}"
  }

  private static func list(_ items: [String], indent: Int) throws -> String {
    items.isEmpty ? " []" : try items.map { "\n\(String(repeating: " ", count: indent))- \(try scalar($0))" }.joined()
  }

  /// Quotes text as a JSON string, which is valid YAML, and doubles `$` so that Compose does not expand it.
  private static func scalar(_ text: String) throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .withoutEscapingSlashes
    return String(decoding: try encoder.encode(text.replacing("$", with: "$$")), as: UTF8.self)
  }
}
