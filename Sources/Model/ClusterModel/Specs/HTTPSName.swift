/// A host name under which the ingress publishes a service.
package struct HTTPSName: Hashable, Sendable, CustomStringConvertible {
  package static let mostPerService = 100

  /// The host name, in the form that `HostName.normalized` returns.
  package var host: String
  /// The port on which the container serves plain HTTP. 0 means that the ingress infers the port.
  package var port: UInt16

  package init(host: String, port: UInt16 = 0) {
    self.host = host
    self.port = port
  }

  /// Parses `NAME[:PORT]`.
  package init(_ text: String) throws(WarrenError) {
    let what = "https \(text.quoted) is not valid"
    let remedy = "write NAME or NAME:PORT, such as app.example.com:8080"
    if text.contains("/") { throw .invalid(what, "it has a scheme or a path", remedy) }
    let parts = text.fields(separator: ":", maxSplits: 1)
    self.init(host: try HostName.normalized(String(parts[0])))
    guard parts.count == 2 else { return }
    guard parts[1].allSatisfy(\.isNumber), let number = UInt16(parts[1]), number > 0 else {
      throw .invalid(what, "its port is not a number from 1 to 65535", remedy)
    }
    port = number
  }

  package var description: String { port == 0 ? host : "\(host):\(port)" }

  /// The rule of the name's Traefik router.
  package var rule: String {
    guard HostName.isWildcard(host) else { return "Host(`\(host)`)" }
    return "HostRegexp(`^[^.]+\(host.dropFirst().replacing(".", with: "[.]"))$`)"
  }

  /// The Traefik router's priority. It is negative, so that a router defined by a user's labels wins, for example for
  /// one URL path of the same host. Wildcard names rank below exact names.
  package var priority: Int { HostName.isWildcard(host) ? -2 : -1 }
}

extension ServiceSpec {
  /// All host names of the service: `https` followed by `http`.
  package var publishedNames: [HTTPSName] { https + http }

  func validateHTTPS() throws(WarrenError) {
    if usesGRPC, publishedNames.isEmpty {
      throw .invalid("grpc of service \(name) has no effect", "it has no host name", "add https, or remove grpc")
    }
    if !http.isEmpty, labels.keys.contains(where: { $0.lowercased().hasPrefix("traefik.http.routers.") }) {
      throw .invalid(
        "http of service \(name) is not valid", "it would bypass the routers in its labels",
        "use https, or remove those")
    }
    try validate(https, as: "https")
    try validate(http, as: "http")
  }

  private func validate(_ names: [HTTPSName], as key: String) throws(WarrenError) {
    if names.isEmpty { return }
    let what = "\(key) of service \(name) is not valid"
    if names.count > HTTPSName.mostPerService {
      throw .invalid(what, "it has \(names.count) names", "use at most \(HTTPSName.mostPerService), or a wildcard")
    }
    var seen: Set<String> = []
    for host in names.map(\.host) {
      let normalized = try HostName.normalized(host)
      if normalized != host { throw .invalid(what, "\(host.quoted) is not normalized", "write \(normalized)") }
      if !seen.insert(host).inserted { throw .invalid(what, "it has \(host) twice", "give each name once") }
    }
    if schedule != nil { throw .invalid(what, "a scheduled job takes no connections", "remove \(key) or the schedule") }
    if task.network == .none, task.networkOf.isEmpty {
      throw .invalid(what, "the service has no network", "remove \(key), or give the service a network")
    }
  }
}
