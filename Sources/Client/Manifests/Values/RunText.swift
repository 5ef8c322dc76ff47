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
    // Never create the missing source of a read-only mount: an empty directory would hide the fact that the file is on
    // another machine.
    mount.createsSource = mount.kind == .bind && !mount.readOnly
    return mount
  }
}
