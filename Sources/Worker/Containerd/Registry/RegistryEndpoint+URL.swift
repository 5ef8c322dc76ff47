import RegistryHosts

extension RegistryEndpoint {
  var origin: String { RegistryTransport.origin(of: "\(scheme.rawValue)://\(authority)") }

  /// `resource` is `manifests/latest`, `blobs/sha256:…` or `tags/list?n=100`.
  func url(repository: String, _ resource: String) -> String {
    let namespace = mirrorOf.map { "\(resource.contains("?") ? "&" : "?")ns=\($0)" } ?? ""
    return "\(scheme.rawValue)://\(authority)\(path)/\(repository)/\(resource)\(namespace)"
  }
}
