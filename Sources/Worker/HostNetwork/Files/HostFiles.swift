package import ClusterModel
import Foundation

/// The files for name resolution that are mounted into a task: `hosts`, `hostname` and `resolv.conf`.
package struct HostFiles: Sendable, Equatable {
  package var hosts: String
  package var hostname: String
  package var resolver: String
  /// Whether the service has custom DNS settings. If so, its `resolv.conf` is not updated when the node's file changes.
  private var isResolverFixed = false

  /// - Parameters:
  ///   - address: the task's address on the bridge; nil if it has none yet, or if it uses the host network.
  ///   - nodeHosts: the node's `/etc/hosts`, to include in the task's file; nil for none.
  ///   - domain: makes `NAME.DOMAIN` the canonical name, which `hostname -f` prints.
  package init(
    hostname name: String, address: String?, resolver: String, nodeHosts: String? = nil, domain: String = ""
  ) {
    let names = domain.isEmpty ? name : "\(name).\(domain) \(name)"
    hostname = name + "\n"
    hosts =
      (nodeHosts.map { $0 + "\n" } ?? "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n")
      + "\(address ?? "127.0.1.1")\t\(names)\n"
    self.resolver = resolver
  }

  /// Returns the files with a service's extra hosts and DNS settings applied.
  /// - Parameter gateway: the node's address, for `host-gateway`.
  package func with(_ options: ContainerOptions, gateway: String) -> HostFiles {
    var files = self
    for (name, address) in options.extraHosts.map(\.keyAndValue) {
      files.hosts += "\(address == ContainerOptions.hostGateway ? gateway : address)\t\(name)\n"
    }
    files.resolver = ResolverConfiguration.text(resolver, with: options)
    files.isResolverFixed = files.resolver != resolver
    return files
  }

  /// Returns a `resolv.conf` with the `chosen` name servers, or else with the node's servers that a task can reach.
  package static func resolver(chosen: [String]) -> String {
    let upstream = try? String(contentsOfFile: "/run/systemd/resolve/resolv.conf", encoding: .utf8)
    return ResolverConfiguration.text(host: nodeResolver(), upstream: upstream, chosen: chosen)
  }

  /// The node's `/etc/resolv.conf` unchanged, for a task on the node's own network.
  package static func nodeResolver() -> String {
    (try? String(contentsOfFile: "/etc/resolv.conf", encoding: .utf8)) ?? ""
  }

  /// The node's `/etc/hosts`, for a task on the node's own network; nil if there is none.
  package static func nodeHosts() -> String? {
    FileManager.default.contents(atPath: "/etc/hosts").map { String(decoding: $0, as: UTF8.self) }
  }

  /// Writes the three files into a folder, which is made if it is not there.
  package func write(to folder: String) throws {
    try FileManager.default.createDirectory(
      atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o755])
    try writeHosts(to: folder)
    try Self.write("", to: "\(folder)/\(Self.marker)")
    for (name, text) in [("hostname", hostname), ("resolv.conf", resolver), (Self.memory, resolver)].dropLast(
      isResolverFixed ? 1 : 0)
    {
      try Self.write(text, to: "\(folder)/\(name)")
    }
  }

  /// The name of the empty file that is mounted as `/.dockerenv`.
  package static let marker = "dockerenv"

  /// The name of Warren's copy of the last `resolv.conf` that it wrote. If the two files differ, the container has
  /// edited its `resolv.conf`.
  private static let memory = "resolv.conf.written"

  /// Replaces the `resolv.conf` in a folder, in place, unless the container has changed it. Returns whether the file
  /// was rewritten.
  package static func renew(resolver text: String, in folder: String) throws -> Bool {
    let (path, copy, new) = ("\(folder)/resolv.conf", "\(folder)/\(Self.memory)", Data(text.utf8))
    guard let written = FileManager.default.contents(atPath: copy), written != new,
      let current = FileManager.default.contents(atPath: path),
      // The file already has the new text if the daemon crashed between the two writes below.
      current == written || current == new
    else { return false }
    for file in [path, copy] { try overwrite(file, with: new) }
    return true
  }

  /// Overwrites a file in place. Does not truncate the file first, because a full disk could then leave it empty. Does
  /// not create a missing file, because the container may just have been removed.
  private static func overwrite(_ path: String, with data: Data) throws {
    guard let file = FileHandle(forWritingAtPath: path) else { return }
    defer { try? file.close() }
    try file.write(contentsOf: data)
    try file.truncate(atOffset: UInt64(data.count))
  }

  /// Rewrites `hosts`, which holds the task's address. Writes in place, because a bind mount would not see a new file.
  package func writeHosts(to folder: String) throws { try Self.write(hosts, to: "\(folder)/hosts") }

  private static func write(_ text: String, to path: String) throws {
    try Data(text.utf8).write(to: URL(fileURLWithPath: path))
  }
}
