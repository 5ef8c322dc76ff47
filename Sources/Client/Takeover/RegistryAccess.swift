import ClusterModel
import ClusterTLS
import Foundation
import NIOCore
import OCI

/// How Docker's daemon reaches registries, and what gives Warren the same access.
struct RegistryAccess {
  /// A `hosts.toml` for one registry: https://github.com/containerd/containerd/blob/main/docs/hosts.md
  struct HostsFile: Equatable {
    let path: String
    let text: String
    let purpose: String
  }

  private(set) var files: [HostsFile] = []
  /// The registries that may be in an insecure subnet, but whose names do not resolve now.
  private var unresolved: [String] = []
  private let proxyVariables: [String]
  private let etc: String

  /// - Parameters:
  ///   - info: what `docker info` prints.
  ///   - images: the images in use. Docker may call a whole subnet insecure, but a `hosts.toml` is for one registry.
  init(
    info: DockerObject, images: [String], etc: String = "/etc",
    resolve: (String) async -> [SocketAddress] = { (try? await HostPort(host: $0, port: 0).resolve()) ?? [] }
  ) async {
    self.etc = etc
    proxyVariables = [("HTTP_PROXY", "HttpProxy"), ("HTTPS_PROXY", "HttpsProxy"), ("NO_PROXY", "NoProxy")]
      .filter { !info[$0.1].text.isEmpty }.map { "\($0.0)=\(info[$0.1].text)" }
    let config = info["RegistryConfig"]
    var insecure = Set(config["IndexConfigs"].entries.filter { !$0.value["Secure"].flag }.map(\.key))
    let subnets = config["InsecureRegistryCIDRs"].texts
    let hasOwnSubnets = subnets.contains { !["127.0.0.0/8", "::1/128"].contains($0) }
    let registries = Set(images.compactMap { try? ImageReference($0).registry })
    for registry in registries.subtracting(insecure).subtracting([ImageReference.defaultRegistry]).sorted() {
      let host = HostPort(registry)?.host ?? registry
      // Warren needs no file for these.
      if host == "localhost" || host == "::1" || IPv4Address(host) != nil && host.hasPrefix("127.") { continue }
      let addresses = await resolve(host)
      if addresses.isEmpty, hasOwnSubnets { unresolved.append(registry) }
      if addresses.contains(where: { address in subnets.contains(where: address.isIn) }) { insecure.insert(registry) }
    }
    for host in insecure.subtracting([ImageReference.defaultRegistry]).sorted()
    where Self.isPlain(host) && !host.contains("/") {
      // Like Docker, try HTTPS without verification first, and then HTTP.
      let text = "server = \"http://\(host)\"\n\n[host.\"https://\(host)\"]\nskip_verify = true\n"
      add(text, for: host, purpose: "the insecure registry \(host)")
    }
    let mirrors = config["Mirrors"].texts.filter(Self.isPlain).map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
    if mirrors.isEmpty { return }
    let text = mirrors.map { section(ofMirror: $0, insecure: insecure) }.joined(separator: "\n")
    add(text, for: ImageReference.defaultRegistry, purpose: "the mirror \(mirrors.joined(separator: ", "))")
  }

  /// The plan's steps.
  var lines: [String] {
    let certificates = "\(etc)/docker/certs.d"
    let hasCertificates = (try? FileManager.default.contentsOfDirectory(atPath: certificates))?.isEmpty == false
    return missingFiles.map { "write \($0.path) for \($0.purpose)" }
      + (hasCertificates ? ["use the certificates in \(certificates) where they are, so keep that directory"] : [])
  }

  /// What the owner still has to do for pulls to work as they do with Docker.
  var advice: [String] {
    let lookUps = unresolved.filter { !hostsFile(of: $0).isExistingPath }.map {
      "the name of the registry \($0) does not resolve, so it may be in a subnet that only Docker reaches without "
        + "trusted TLS; run 'warren takeover --all' again when it resolves"
    }
    return lookUps + [proxyAdvice].compactMap(\.self)
  }

  private var proxyAdvice: String? {
    let path = "\(etc)/warren/proxy.env"
    let isWritten = (try? String(contentsOfFile: path, encoding: .utf8))?.contains(/(?im)^https?_proxy=./) ?? false
    guard proxyVariables.contains(where: { !$0.hasPrefix("NO_") }), !isWritten else { return nil }
    // Docker masks a password in these values.
    return
      "Docker pulls through a proxy; write \(proxyVariables.joined(separator: " ")) into \(path), one on each line "
      + "and with any login, name that file as EnvironmentFile with 'systemctl edit warren', and restart Warren"
  }

  /// Writes the missing files. A file that exists is the owner's choice, and stays.
  func write(on host: TakeoverHost) async throws {
    let script = #"if [ -e "$1" ]; then cat >/dev/null; else mkdir -p "${1%/*}"; cat >"$1.new"; mv "$1.new" "$1"; fi"#
    for file in files { try await host.script(script, [file.path], input: file.text, to: "write \(file.path)") }
  }

  private var missingFiles: [HostsFile] { files.filter { !$0.path.isExistingPath } }

  private mutating func add(_ text: String, for registry: String, purpose: String) {
    files.append(HostsFile(path: hostsFile(of: registry), text: text, purpose: purpose))
  }

  private func hostsFile(of registry: String) -> String { "\(etc)/containerd/certs.d/\(registry)/hosts.toml" }

  private func section(ofMirror url: String, insecure: Set<String>) -> String {
    let host = String(url.split(separator: "/").dropFirst().first ?? "")
    let folder = "\(etc)/docker/certs.d/\(host)"
    let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
    let authorities = names.filter { $0.hasSuffix(".crt") && Self.isPlain($0) }.map { "\"\(folder)/\($0)\"" }
    var text = "[host.\"\(url)\"]\n"
    if !authorities.isEmpty { text += "ca = [\(authorities.joined(separator: ", "))]\n" }
    if insecure.contains(host) { text += "skip_verify = true\n" }
    return text
  }

  /// Whether the text can stand in a TOML string as it is.
  private static func isPlain(_ text: String) -> Bool { !text.contains { $0 == "\"" || $0 == "\\" || $0.isNewline } }
}

extension SocketAddress {
  /// - Parameter subnet: in CIDR notation, of either family.
  fileprivate func isIn(_ subnet: String) -> Bool {
    let parts = subnet.split(separator: "/")
    guard parts.count == 2, let network = try? SocketAddress(ipAddress: String(parts[0]), port: 0),
      let length = UInt(parts[1]), network.protocol == self.protocol
    else { return false }
    return bits.starts(with: network.bits.prefix(Int(clamping: length)))
  }

  private var bits: [Bool] {
    let bytes: [UInt8] =
      switch self {
      case .v4(let ip): withUnsafeBytes(of: ip.address.sin_addr, Array.init)
      case .v6(let ip): withUnsafeBytes(of: ip.address.sin6_addr, Array.init)
      case .unixDomainSocket: []
      }
    return bytes.flatMap { byte in (0..<8).map { byte << $0 & 0x80 != 0 } }
  }
}
