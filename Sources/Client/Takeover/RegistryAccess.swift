import ClusterModel
import Foundation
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
  private let proxyVariables: [String]
  private let etc: String

  /// - Parameters:
  ///   - info: what `docker info` prints.
  ///   - images: the images in use. Docker may call a whole subnet insecure, but a `hosts.toml` is for one registry.
  init(info: DockerObject, images: [String], etc: String = "/etc") {
    self.etc = etc
    proxyVariables = [("HTTP_PROXY", "HttpProxy"), ("HTTPS_PROXY", "HttpsProxy"), ("NO_PROXY", "NoProxy")]
      .filter { !info[$0.1].text.isEmpty }.map { "\($0.0)=\(info[$0.1].text)" }
    let config = info["RegistryConfig"]
    let subnets = config["InsecureRegistryCIDRs"].texts.filter { !$0.hasPrefix("127.") }.compactMap {
      try? IPv4Subnet($0)
    }
    let inSubnets = images.compactMap { try? ImageReference($0).registry }.filter { registry in
      IPv4Address(String(registry.prefix { $0 != ":" })).map { address in subnets.contains { $0.contains(address) } }
        ?? false
    }
    let insecure = Set(config["IndexConfigs"].entries.filter { !$0.value["Secure"].flag }.map(\.key) + inSubnets)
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
  var proxyAdvice: String? {
    let path = "\(etc)/warren/proxy.env"
    let isWritten = (try? String(contentsOfFile: path, encoding: .utf8))?.contains(/(?im)^https?_proxy=./) ?? false
    guard proxyVariables.contains(where: { !$0.hasPrefix("NO_") }), !isWritten else { return nil }
    // Docker masks a password in these values.
    return
      "Docker pulls through a proxy; write \(proxyVariables.joined(separator: " ")) into \(path), one on each line "
      + "and with any login, name that file as EnvironmentFile with 'systemctl edit warren', and restart Warren"
  }

  /// Writes the missing files. A file that exists is the owner's choice, and stays.
  func write() throws {
    for file in missingFiles {
      do {
        let url = URL(filePath: file.path)
        try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try file.text.write(to: url, atomically: true, encoding: .utf8)
      } catch {
        throw WarrenError(.failedPrecondition, "cannot write \(file.path); nothing was taken over; check that disk")
      }
    }
  }

  private var missingFiles: [HostsFile] { files.filter { !$0.path.isExistingPath } }

  private mutating func add(_ text: String, for registry: String, purpose: String) {
    files.append(HostsFile(path: "\(etc)/containerd/certs.d/\(registry)/hosts.toml", text: text, purpose: purpose))
  }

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
