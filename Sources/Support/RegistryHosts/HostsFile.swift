import ClusterModel
import TOMLKit

/// Parses containerd's `hosts.toml`, which lists the servers to try, in order, for one registry's images.
/// https://github.com/containerd/containerd/blob/main/docs/hosts.md
enum HostsFile {
  /// - Parameters:
  ///   - path: the file's path. Relative certificate paths are relative to its directory.
  ///   - registry: the registry the file is for.
  /// - Returns: the mirrors in the order written, the registry itself (or `server`) last.
  static func endpoints(_ text: String, path: String, registry: String) throws -> [RegistryEndpoint] {
    let root: TOMLTable
    do { root = try TOMLTable(string: text) } catch let error as TOMLParseError {
      throw failure("\(path):\(error.source.begin.line)", error.description)
    }
    let directory = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    func endpoint(_ url: String?, _ table: TOMLTable) throws -> RegistryEndpoint {
      var endpoint =
        try url.map { url in try located(path) { try RegistryEndpoint(url: url) } }
        ?? RegistryEndpoint(registry: registry)
      try apply(table, to: &endpoint, url: url, directory: directory, path: path)
      return endpoint
    }

    var endpoints: [RegistryEndpoint] = []
    if let hosts = root["host"] {
      guard let hosts = hosts.table else { throw failure(path, "host is not a table") }
      for url in inWrittenOrder(hosts.keys, text) {
        guard let table = hosts[url]?.table else { throw failure(path, "host.\"\(url)\" is not a table") }
        var mirror = try endpoint(url, table)
        mirror.mirrorOf = registry
        endpoints.append(mirror)
      }
    }
    let server = try endpoint(try root["server"].map { try string($0, "server", path) }, root)
    if !endpoints.contains(where: {
      $0.scheme == server.scheme && $0.authority == server.authority && $0.path == server.path
    }) {
      endpoints.append(server)
    }
    return endpoints
  }

  /// Sorts hosts into file order, which the TOML parser does not preserve. A host's position is the first mention that
  /// defines it. To test a mention, the file is parsed up to the end of that line: the mention counts if the result
  /// contains the host, or if parsing fails because the line ends inside a value.
  private static func inWrittenOrder(_ hosts: [String], _ text: String) -> [String] {
    func place(_ host: String) -> String.Index {
      let definition = text.ranges(of: host).first { mention in
        let lineEnd = text[mention.upperBound...].firstIndex(where: \.isNewline) ?? text.endIndex
        guard let head = try? TOMLTable(string: String(text[..<lineEnd])) else { return true }
        return head["host"]?.table?[host] != nil
      }
      return definition?.lowerBound ?? text.endIndex
    }
    return hosts.map { (place($0), $0) }.sorted(by: <).map(\.1)
  }

  private static func apply(
    _ table: TOMLTable, to endpoint: inout RegistryEndpoint, url: String?, directory: String, path: String
  ) throws {
    if let names = table["capabilities"] {
      guard let names = names.strings else { throw failure(path, "capabilities is not a list of strings") }
      endpoint.capabilities = Set(
        try names.map { name in
          guard let capability = RegistryEndpoint.Capability(rawValue: name) else {
            throw failure(path, "unknown capability \"\(name)\": pull, resolve, push or referrers")
          }
          return capability
        })
    }
    if let skip = table["skip_verify"] {
      guard let skip = skip.bool else { throw failure(path, "skip_verify is neither true nor false") }
      endpoint.tls.skipsVerification = skip
    }
    if table["override_path"]?.bool == true, let url {
      let rest = url.firstRange(of: "://").map { url[$0.upperBound...] } ?? Substring(url)
      let written = rest.drop { $0 != "/" }
      endpoint.path = written.last == "/" ? String(written.dropLast()) : String(written)
    }
    if let authorities = table["ca"] {
      guard let files = authorities.strings else { throw failure(path, "ca is neither a path nor a list of paths") }
      endpoint.tls.authorities = files.map { absolute($0, in: directory) }
    }
    if let client = table["client"] { endpoint.tls.clients = try clients(client, directory: directory, path: path) }
    if let header = table["header"]?.table {
      endpoint.headers = try header.keys.flatMap { name in
        guard let values = header[name]?.strings else {
          throw failure(path, "header \"\(name)\" is neither a string nor a list of strings")
        }
        return values.map { RegistryEndpoint.Header(name: name, value: $0) }
      }
    }
  }

  /// Parses a `client` setting: `"both.pem"`, `["both.pem"]`, or `[["certificate", "key"], …]`.
  private static func clients(_ value: any TOMLValueConvertible, directory: String, path: String) throws -> [RegistryTLS
    .ClientCertificate]
  {
    let pairs = value.strings?.map { [$0] } ?? value.array?.compactMap { $0.strings } ?? []
    guard !pairs.isEmpty, pairs.allSatisfy({ (1...2).contains($0.count) }) else {
      throw failure(path, "client is neither a path nor a list of [certificate, key] pairs")
    }
    return pairs.map { pair in
      let certificate = absolute(pair[0], in: directory)
      return .init(certificate: certificate, key: pair.count == 2 ? absolute(pair[1], in: directory) : certificate)
    }
  }

  private static func string(_ value: any TOMLValueConvertible, _ key: String, _ path: String) throws -> String {
    guard let string = value.string else { throw failure(path, "\(key) is not a string") }
    return string
  }

  private static func located<T>(_ path: String, _ body: () throws -> T) throws -> T {
    do { return try body() } catch let error as WarrenError {
      throw WarrenError(error.code, "\(path): \(error.message)", cause: error.cause)
    }
  }

  private static func absolute(_ file: String, in directory: String) -> String {
    file.hasPrefix("/") ? file : "\(directory)/\(file)"
  }

  private static func failure(_ path: String, _ reason: String) -> WarrenError {
    WarrenError(.invalidArgument, "\(path): \(reason). Correct the file and try again.")
  }
}

extension TOMLValueConvertible {
  /// A string, or a list of strings.
  fileprivate var strings: [String]? {
    if let string { return [string] }
    guard let array else { return nil }
    let all = array.compactMap { $0.string }
    return all.count == array.count ? all : nil
  }
}
