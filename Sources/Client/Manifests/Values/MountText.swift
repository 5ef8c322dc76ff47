import ClusterModel

/// Parses `--mount SOURCE:/TARGET[:OPTIONS]`, `--mount type=…,target=…` and `--tmpfs /TARGET[:size=64MiB]`.
/// SOURCE is a volume name, or a path on the node.
enum MountText {
  private static let usage =
    "use VOLUME:/CONTAINER[:ro], /HOST:/CONTAINER[:ro], or type=volume|bind|tmpfs,source=…,target=/CONTAINER[,readonly]"
  private static let kinds: [String: Mount.Kind] = ["bind": .bind, "tmpfs": .tmpfs, "volume": .volume]

  static func parse(_ text: String) throws -> Mount {
    if text.hasPrefix("/") || !text.contains("=") && text.contains(":") { return try parseShort(text) }
    var fields: [String: String] = [:]
    for field in text.fields(separator: ",") {
      let parts = field.fields(separator: "=", maxSplits: 1)
      let name = try canonical(String(parts.first ?? ""), in: text)
      guard fields.updateValue(parts.count > 1 ? String(parts[1]) : "true", forKey: name) == nil else {
        throw ValueError("'\(name)' is given twice in mount '\(text)'")
      }
    }
    let type = fields["type"] ?? (fields["source"]?.contains("/") == false ? "volume" : "bind")
    guard let kind = kinds[type] else { throw ValueError("unknown mount type '\(type)' in '\(text)'; \(usage)") }
    let flag = { (name: String) in try boolean(fields[name] ?? "false", in: text) }
    let size = try fields["size"].map { try ByteSize.parse($0) } ?? 0
    var mount = Mount(
      kind: kind, source: fields["source"] ?? "", target: try absolute(fields["target"], "target", in: text),
      readOnly: try flag("readonly"),
      tmpfsSizeBytes: UInt64(size))
    (mount.noCopy, mount.createsSource, mount.propagation) = (
      try flag("nocopy"), try flag("create"), fields["propagation"] ?? ""
    )
    mount.subpath = fields["subpath"] ?? ""
    if let recursive = fields["recursive"], recursive != "enabled" { mount.recursive = recursive }
    if kind == .bind {
      _ = try absolute(fields["source"], "source", in: text)
      if fields["size"] != nil {
        throw ValueError("mount '\(text)' is a bind mount, which has no size; leave 'size' out")
      }
    } else if kind == .tmpfs, fields["source"] != nil {
      throw ValueError("mount '\(text)' is a tmpfs, which has no source; leave 'source' out")
    }
    return mount
  }

  static func parseTmpfs(_ text: String) throws -> Mount {
    let parts = text.fields(separator: ":", maxSplits: 1)
    let target = try absolute(parts.first.map(String.init), "path", in: text)
    var mount = Mount(kind: .tmpfs, target: target)
    for option in parts.count > 1 ? parts[1].split(separator: ",") : [] {
      if option == "ro" || option == "rw" {
        mount.readOnly = option == "ro"
      } else if Mount.isTmpfsOption(String(option)) {
        mount.tmpfsOptions.append(String(option))
      } else if option.hasPrefix("size=") {
        mount.tmpfsSizeBytes = UInt64(try ByteSize.parse(String(option.dropFirst(5))))
      } else {
        throw ValueError(
          "unknown option '\(option)' in tmpfs '\(text)'; use /PATH[:size=64MiB][,ro][,exec][,mode=1777][,uid=N]")
      }
    }
    return mount
  }

  private static func parseShort(_ text: String) throws -> Mount {
    let parts = text.fields(separator: ":").map(String.init)
    let refusal = ValueError("'\(text)' is not a mount; \(usage)")
    guard (2...3).contains(parts.count), !parts[0].isEmpty else { throw refusal }
    let isPath = parts[0].contains("/") || parts[0].hasPrefix(".") || parts[0].hasPrefix("~")
    let source = isPath ? try absolute(parts[0], "source", in: text) : parts[0]
    var mount = Mount(
      kind: isPath ? .bind : .volume, source: source, target: try absolute(parts[1], "target", in: text))
    for option in parts.count == 3 ? parts[2].fields(separator: ",") : [] {
      guard apply(String(option), to: &mount) else { throw refusal }
    }
    return mount
  }

  /// Applies an option of the short form, or returns false if the option is unknown.
  static func apply(_ option: String, to mount: inout Mount) -> Bool {
    switch option {
    case "ro", "rw": mount.readOnly = option == "ro"
    case "nocopy": mount.noCopy = true
    case _ where Mount.propagations.contains(option): mount.propagation = option
    default: return false
    }
    return true
  }

  private static func canonical(_ key: String, in text: String) throws -> String {
    switch key {
    case "type", "source", "target", "readonly", "size", "nocopy", "create", "propagation", "subpath": return key
    case "volume-subpath": return "subpath"
    case "src": return "source"
    case "dst", "destination": return "target"
    case "ro": return "readonly"
    case "tmpfs-size": return "size"
    case "volume-nocopy": return "nocopy"
    case "bind-propagation": return "propagation"
    case "recursive", "bind-recursive": return "recursive"
    case "bind-create-src": return "create"
    // This error does not quote the mount, which may hold a password.
    case "volume-opt", "volume-driver", "volume-label":
      throw ValueError("'\(key)' is not a mount field; give it to 'warren volume create'")
    default: throw ValueError("unknown field '\(key)' in mount '\(text)'; \(usage)")
    }
  }

  private static func absolute(_ path: String?, _ name: String, in text: String) throws -> String {
    guard let path, !path.isEmpty else { throw ValueError("mount '\(text)' has no \(name); \(usage)") }
    guard path.hasPrefix("/") else {
      throw ValueError("the \(name) '\(path)' of mount '\(text)' must be an absolute path")
    }
    return path
  }

  private static func boolean(_ value: String, in text: String) throws -> Bool {
    switch value {
    case "true", "1": return true
    case "false", "0": return false
    default: throw ValueError("'\(value)' in mount '\(text)' is neither true nor false")
    }
  }
}
