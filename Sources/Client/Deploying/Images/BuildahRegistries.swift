import ClusterModel
import Foundation
import RegistryHosts
import TOMLKit

/// Gives one run of Buildah or Podman Docker Hub for short names, and the registry settings that this machine's node
/// pulls with. https://github.com/containers/image/blob/main/docs/containers-registries.conf.5.md
struct BuildahRegistries {
  /// The servers of each registry, with the registry itself last.
  private let registries: [(name: String, endpoints: [RegistryEndpoint])]

  init(_ names: [String], from directories: HostDirectories) throws {
    registries = try names.map { ($0, try directories.endpoints(for: $0)) }
  }

  /// Writes the settings into `directory`, and returns the variables that make the builder read them.
  func write(in directory: String) throws -> [String: String] {
    let inherited = ProcessInfo.processInfo.environment
    let paths = [
      inherited["CONTAINERS_REGISTRIES_CONF"], inherited["HOME"].map { "\($0)/.config/containers/registries.conf" },
      "/etc/containers/registries.conf",
    ]
    let own = paths.compactMap { try? String(contentsOfFile: $0 ?? "", encoding: .utf8) }.first ?? ""
    try configuration(extending: own).write(toFile: "\(directory)/registries.conf", atomically: false, encoding: .utf8)
    var variables = ["CONTAINERS_REGISTRIES_CONF": "\(directory)/registries.conf"]

    // Go adds the certificates in these directories to the system's: https://pkg.go.dev/crypto/x509#SystemCertPool
    let authorities = Set(registries.flatMap(\.endpoints).flatMap(\.tls.authorities))
    if authorities.isEmpty { return variables }
    try FileManager.default.createDirectory(atPath: "\(directory)/ca", withIntermediateDirectories: false)
    for (number, path) in authorities.enumerated() {
      try FileManager.default.createSymbolicLink(atPath: "\(directory)/ca/\(number).pem", withDestinationPath: path)
    }
    variables["SSL_CERT_DIR"] = "\(directory)/ca:" + (inherited["SSL_CERT_DIR"] ?? "/etc/ssl/certs")
    return variables
  }

  /// - Parameter own: the builder's own configuration. What it says about a registry wins.
  func configuration(extending own: String) throws -> String {
    guard let root = try? TOMLTable(string: own), root["registries"] == nil else {
      throw WarrenError(
        .failedPrecondition,
        "the builder's registries.conf is not valid in version 2 of its format; see containers-registries.conf(5)")
    }
    // With exactly one registry to search, the builder asks no question.
    root["unqualified-search-registries"] = ["docker.io"] as TOMLArray
    let entries = TOMLArray()
    for entry in root["registry"]?.array ?? [] { entries.append(entry) }
    let configured = Set(entries.compactMap { ($0.table?["prefix"] ?? $0.table?["location"])?.string })
    for (name, endpoints) in registries where !configured.contains(name) {
      guard let entry = endpoints.last.flatMap(Self.table) else { continue }
      if entry["location"]?.string == "registry-1.docker.io" { entry["location"] = "docker.io" }
      entry["prefix"] = name
      let mirrors = TOMLArray()
      for mirror in endpoints.dropLast() where mirror.capabilities.contains(.pull) {
        if let table = Self.table(of: mirror) { mirrors.append(table) }
      }
      if !mirrors.isEmpty { entry["mirror"] = mirrors }
      entries.append(entry)
    }
    if !entries.isEmpty { root["registry"] = entries }
    return root.convert()
  }

  /// Nil for a server whose API is not under `/v2`, which the format cannot express.
  private static func table(of endpoint: RegistryEndpoint) -> TOMLTable? {
    guard endpoint.path.hasPrefix("/v2") else { return nil }
    let table = TOMLTable()
    table["location"] = endpoint.authority + String(endpoint.path.dropFirst("/v2".count))
    table["insecure"] = endpoint.scheme == .http || endpoint.tls.skipsVerification
    if endpoint.mirrorOf != nil, !endpoint.capabilities.contains(.resolve) { table["pull-from-mirror"] = "digest-only" }
    return table
  }
}
