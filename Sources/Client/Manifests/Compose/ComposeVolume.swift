import ClusterModel

/// An item of `volumes` or `tmpfs`. An unsupported mount is always an error, even with `--ignore-unsupported`.
struct ComposeVolume {
  private(set) var mount = Mount(kind: .volume, target: "")
  /// Whether the source is a path on this machine.
  private(set) var isLocal = false
  /// The source as it is written, if it begins with `~/`.
  private(set) var homePath: String?
  private(set) var backup: BackupPolicy?
  private(set) var standby: StandbyPolicy?
  /// Whether the mount or its volume has `standby: false`.
  private(set) var declinesStandby = false

  /// The options that are ignored: SELinux labels, and hints for Docker Desktop's file sharing.
  private static let mootOptions = ["z", "Z", "cached", "delegated", "consistent", ""]

  init(tmpfs value: DocumentValue) throws { mount = try value.text(MountText.parseTmpfs) }

  init(_ value: DocumentValue, _ resources: ComposeResources) throws {
    try value.isMapping ? readLong(value, resources.reading) : readShort(value)
    backup = try ComposeBackup.policy(of: value)
    var declared = try ComposeStandby.value(of: value)
    if mount.target.hasPrefix("/") { mount.target = resources.reading.reader.absolute(mount.target) }
    switch mount.kind {
    case .volume:
      mount.propagation = ""
      if backup?.ifItHasMethod == nil, var ofVolume = try resources.backup(ofVolume: mount.source) {
        ofVolume.verify = backup?.verify ?? ofVolume.verify
        backup = ofVolume
      }
      declared = try declared ?? resources.standby(ofVolume: mount.source)
      if !mount.source.isEmpty { mount.source = try resources.name(of: .volume, mount.source, at: value.place) }
    case .bind:
      if mount.source.isEmpty {
        throw value.error("the bind mount at \(mount.target) has no source; give one, or set the variable in it")
      }
      isLocal = !mount.source.hasPrefix("/")
      if mount.source.hasPrefix("~/") { homePath = "~" + String(mount.source.dropFirst()).normalisedPath }
      mount.source = resources.reading.reader.absolute(value.scope?.path(mount.source) ?? mount.source)
      // Never create a directory in place of a missing socket or device. The directory would block the later creation
      // of the real socket or device, and such a path holds no data.
      let isSystem = ["/run/", "/var/run/", "/dev/", "/sys/", "/proc/"].contains { "\(mount.source)/".hasPrefix($0) }
      if isSystem || mount.source.hasSuffix(".sock") { mount.createsSource = false }
    case .tmpfs: mount.source = ""
    }
    standby = try declared.flatMap(ComposeStandby.policy)
    declinesStandby = declared != nil && standby == nil
    // Only the managers know whether an absolute path is shared.
    let mayBeShared = mount.dataPath != nil && !mount.readOnly
    if let declared, standby != nil, mount.kind != .volume, !isLocal, !mayBeShared {
      throw declared.error("the mount at \(mount.target) cannot have a standby; use a volume or a relative path")
    }
  }

  /// Returns the copy of this volume that another service receives through `volumes_from`.
  func shared(by request: VolumesFrom) -> ComposeVolume {
    var volume = self
    volume.mount = request.shared(mount)
    return volume
  }

  private mutating func readShort(_ value: DocumentValue) throws {
    let text = try value.text()
    if text.prefixMatch(of: /[A-Za-z]:\\|[A-Za-z]:\/[^:]*:\/|\\\\/) != nil {
      throw value.error("'\(text)' mounts a path of Windows; use a path of the node, a relative path or a volume")
    }
    var parts = text.fields(separator: ":").map(String.init)
    if parts.count == 1 || parts.count == 2 && ["ro", "rw"].contains(parts[1]) {
      parts.insert("", at: 0)
    } else if parts.count > 3 || parts[0].isEmpty || parts[1].isEmpty {
      throw value.error("'\(text)' is not a mount; use SOURCE:/TARGET[:ro], and set the variables in it")
    }
    (mount.source, mount.target) = (parts[0], parts[1])
    if let first = mount.source.first, "/.~".contains(first) { (mount.kind, mount.createsSource) = (.bind, true) }
    for option in parts.count == 3 ? parts[2].split(separator: ",").map(String.init) : []
    where !Self.mootOptions.contains(option) {
      guard MountText.apply(option, to: &mount) else {
        throw value.error("'\(option)' is not a mount option; use ro, rw, nocopy or a propagation")
      }
    }
    if mount.kind == .bind { mount.noCopy = false }
  }

  private mutating func readLong(_ value: DocumentValue, _ reading: ComposeReading) throws {
    guard let type = try value.field("type") else {
      throw value.error("a mount has no type; give type: volume, bind or tmpfs")
    }
    mount.kind = try type.choice([("volume", .volume), ("bind", .bind), ("tmpfs", .tmpfs)])
    for field in try value.fields() {
      switch field.key {
      case "source": mount.source = try field.value.text()
      case "target": mount.target = try field.value.text()
      case "read_only": mount.readOnly = try field.value.flag()
      case "bind", "volume", "tmpfs":
        if field.key == "\(mount.kind)" { for option in try field.value.fields() { try read(option, reading) } }
      case "type", "consistency": break
      default:
        throw DocumentError.unknown(
          field, ["type", "source", "target", "read_only", "tmpfs", "bind", "volume", "consistency"])
      }
    }
    if !mount.readOnly, mount.recursive == "writable" { mount.recursive = "" }
  }

  private mutating func read(_ option: DocumentValue.Entry, _ reading: ComposeReading) throws {
    switch option.key {
    case "propagation": mount.propagation = try option.value.choice(Mount.propagations.map { ($0, $0) })
    case "create_host_path": mount.createsSource = try option.value.flag()
    case "nocopy": mount.noCopy = try option.value.flag()
    case "subpath": mount.subpath = try option.value.text()
    case "size": mount.tmpfsSizeBytes = UInt64(try option.value.text(ByteSize.parse))
    case "mode": mount.tmpfsOptions = ["mode=\(String(try option.value.fileMode(atMost: 0o7777), radix: 8))"]
    case "recursive":
      switch try option.value.text() {
      case "enabled": break
      case "writable", "readonly": mount.recursive = try option.value.text()
      default: try reading.leaveOut(option.value, "a bind mount includes the mounts below it")
      }
    case "selinux", "labels": break
    default:
      throw DocumentError.unknown(
        option, ["propagation", "create_host_path", "recursive", "selinux", "nocopy", "subpath", "size", "mode"])
    }
  }
}

extension DocumentValue {
  /// Whether the value has no quotes and no variable, so that YAML may read it as a number or a Boolean.
  var isLiteral: Bool { node.scalar.map { $0.style == .plain && !$0.string.contains("$") } ?? false }

  /// Parses a file mode. A string is octal, and a number is decimal unless it has a leading zero. A value that is valid
  /// in only one base, such as `1777` or `"288"`, is read in that base.
  func fileMode(atMost limit: UInt32) throws -> UInt32 {
    let text = try text().replacing("0o", with: "0")
    let octal = UInt32(text, radix: 8)
    let decimal = UInt32(text).flatMap { text.hasPrefix("0") || $0 > 0o1777 ? nil : $0 }
    for case let mode? in isLiteral ? [decimal, octal] : [octal, decimal] where mode <= limit { return mode }
    throw error("'\(text)' is invalid for '\(name)'; use an octal mode such as 0440")
  }
}
