package import ClusterModel

/// The values of the options of `run`, as `docker compose run` takes them.
package enum RunText {
  /// `[SOURCE:]TARGET[:OPTIONS]`.
  /// - Parameter absolute: resolves a relative path.
  package static func mount(_ text: String, absolute: (String) -> String) throws -> Mount {
    // Warren sets no SELinux labels.
    let text = text.replacing(/:[zZ]$|,[zZ]\b/, with: "").replacing(/:[zZ],/, with: ":")
    let source = String(text.prefix { $0 != ":" })
    if source == text, text.hasPrefix("/") { return Mount(kind: .volume, target: text) }
    var mount = try MountText.parse(source.hasPrefix(".") ? absolute(source) + text.dropFirst(source.count) : text)
    // An empty directory in place of a file that is to be read would only hide that it is on another machine.
    mount.createsSource = mount.kind == .bind && !mount.readOnly
    return mount
  }
}
