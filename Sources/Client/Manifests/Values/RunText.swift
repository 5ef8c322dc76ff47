package import ClusterModel

/// Parses the option values of `run`, as `docker compose run` takes them.
package enum RunText {
  /// Parses a mount: `[SOURCE:]TARGET[:OPTIONS]`.
  /// - Parameter absolute: resolves a relative path.
  package static func mount(_ text: String, absolute: (String) -> String) throws -> Mount {
    // Drop the options z and Z, since Warren sets no SELinux labels.
    let text = text.replacing(/:[zZ]$|,[zZ]\b/, with: "").replacing(/:[zZ],/, with: ":")
    let source = String(text.prefix { $0 != ":" })
    if source == text, text.hasPrefix("/") { return Mount(kind: .volume, target: text) }
    var mount = try MountText.parse(source.hasPrefix(".") ? absolute(source) + text.dropFirst(source.count) : text)
    // Do not create a missing source for a read-only mount. The file may be on another machine, and an empty directory
    // would hide that mistake.
    mount.createsSource = mount.kind == .bind && !mount.readOnly
    return mount
  }
}
