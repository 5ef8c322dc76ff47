import ClusterModel

/// The top-level networks, volumes, secrets and configs of a file. As in Compose, unused ones are ignored.
final class ComposeResources {
  let reading: ComposeReading
  private let root: DocumentValue
  /// The name in the cluster of each resource read so far, by kind and by key in the file.
  private var names: [ExternalObject.Kind: [String: String]] = [:]
  /// The top-level sections that have been read, by key.
  private var sections: [ExternalObject.Kind: [String: DocumentValue.Entry]] = [:]
  /// The settings of each network, by its name in the cluster. External networks are not included.
  private(set) var networks: [String: ComposeNetwork] = [:]

  init(_ root: DocumentValue, _ reading: ComposeReading) { (self.root, self.reading) = (root, reading) }

  /// Returns the name that a resource has in the cluster: its key, prefixed with the stack's name if there is a stack.
  func scoped(_ key: String) -> String { reading.set.stack.map { "\($0)_\(key)" } ?? key }

  /// Returns the name that a referenced resource has in the cluster, and declares the resource on first use.
  func name(of kind: ExternalObject.Kind, _ key: String, at place: Place) throws -> String {
    if let name = names[kind]?[key] { return name }
    let entry = try section(of: kind)[key]
    let isDefaultNetwork = kind == .network && key == "default"
    guard entry != nil || isDefaultNetwork else {
      throw DocumentError(place, "the \(kind) '\(key)' is not declared; add it under the top-level \(kind)s")
    }
    let external = try entry?.value.field("external")
    let isExternal = try external.map { try $0.isMapping || $0.flag() } ?? false
    let stated = try entry?.value.field("name") ?? (external?.isMapping == true ? external?.field("name") : nil)
    let name = try stated?.text() ?? (isExternal ? key : scoped(key))
    names[kind, default: [:]][key] = name
    reading.set.resourceKeys[kind, default: []].append(key)
    if isExternal {
      // Two kinds of external resource need not exist: a volume whose name has placeholders is created on first use,
      // and Docker's built-in networks are network modes in Warren.
      let isBuiltInNetwork = kind == .network && ["host", "bridge", "none"].contains(name)
      let isImplicit = name.contains("{{") || isBuiltInNetwork
      if !isImplicit { reading.set.externals.append(ExternalObject(kind: kind, name: name)) }
      return name
    }
    if kind == .volume, stated != nil { reading.set.explicitVolumeNames.append(name) }
    let labels = try entry?.value.field("labels").map(ComposeService.labels) ?? [:]
    let declaration = Declaration(
      name: name, labels: labels.merging(reading.set.labels) { $1 }, place: entry?.keyPlace ?? place,
      fields: try entry?.value.fields().filter { !Self.commonKeys.contains($0.key) } ?? [])
    do {
      switch kind {
      case .network: try declareNetwork(declaration)
      case .volume: try declareVolume(declaration)
      case .secret, .config: try declareSecret(declaration, kind == .secret ? .secret : .config)
      }
    } catch let error as WarrenError { throw DocumentError(declaration.place, error.message) }
    return name
  }

  func backup(ofVolume key: String) throws -> BackupPolicy? {
    try section(of: .volume)[key].flatMap { try ComposeBackup.policy(of: $0.value) }
  }

  func standby(ofVolume key: String) throws -> DocumentValue? {
    try section(of: .volume)[key].flatMap { try ComposeStandby.value(of: $0.value) }
  }

  /// The `standby` in the file's top-level `x-warren`.
  func defaultStandby() throws -> DocumentValue? { try ComposeStandby.value(of: root) }

  private func section(of kind: ExternalObject.Kind) throws -> [String: DocumentValue.Entry] {
    if let section = sections[kind] { return section }
    let section = try root.field("\(kind)s")?.entriesByKey() ?? [:]
    sections[kind] = section
    return section
  }

  private struct Declaration {
    let name: String
    let labels: [String: String]
    let place: Place
    /// The resource's keys, without `commonKeys`.
    let fields: [DocumentValue.Entry]
  }

  static let commonKeys = ["name", "external", "labels"]

  private func declareNetwork(_ declaration: Declaration) throws {
    var network = ClusterNetwork(id: "", name: declaration.name)
    network.labels = declaration.labels
    let settings = try ComposeNetwork(declaration.fields, reading)
    networks[network.name] = settings
    network.isInternal = settings.isInternal
    if !settings.hostAddress.isEmpty { network.labels[ClusterNetwork.hostAddressLabel] = settings.hostAddress }
    try network.validate()
    if network.name != ClusterNetwork.default.name || network.isInternal { reading.set.networks.append(network) }
  }

  private func declareVolume(_ declaration: Declaration) throws {
    var volume = ClusterVolume(id: "", name: declaration.name)
    volume.labels = declaration.labels
    var isPlugin = false
    for field in declaration.fields {
      switch field.key {
      case "driver":
        isPlugin = try field.value.text() != "local"
        if isPlugin {
          try reading.leaveOut(
            field.value, "without it the volume is a directory on one node; the driver local can mount NFS and CIFS")
        }
      case "driver_opts":
        volume.options = VolumeOptions(try ComposeService.labels(field.value))
        guard volume.options.mountOptions.contains("bind"), let device = try field.value.field("device") else { break }
        volume.options.values["device"] = reading.reader.absolute(try device.path())
        if volume.options.type.isEmpty { volume.options.values["type"] = "none" }
      default: throw DocumentError.unknown(field, Self.commonKeys + ["driver", "driver_opts"])
      }
    }
    if isPlugin { volume.options = VolumeOptions() }
    for key in volume.options.values.keys where !["type", "device", "o"].contains(key) {
      reading.leaveOut(
        declaration.place, "driver_opts.\(key)", "a volume takes type, device and o; a directory has no size limit")
      volume.options.values[key] = nil
    }
    if volume.name.contains("{{") {
      if volume.options.isEmpty { return }
      throw DocumentError(
        declaration.place,
        "a volume whose name has placeholders cannot have driver_opts; create each with 'warren volume create'")
    }
    try volume.validate()
    reading.set.volumes.append(volume)
  }

  private func declareSecret(_ declaration: Declaration, _ kind: ClusterSecret.Kind) throws {
    var data: [UInt8]?
    for field in declaration.fields {
      switch field.key {
      case "file":
        data = try reading.bytes(of: try field.value.path(), field.value.place)
        if data == nil {
          throw field.value.error(
            "the file \(try field.value.path()) does not exist; create it, or make the \(kind) external")
        }
      case "environment":
        let variable = try field.value.text()
        data = field.value.scope?.variables.lookup(variable).map { Array($0.utf8) }
        if data == nil {
          throw field.value.error("the variable \(variable) is not set; set it in the environment or in .env")
        }
      case "content": data = Array(try field.value.text().utf8)
      case "driver", "driver_opts", "template_driver":
        reading.leaveOut(field, "give the final value with file or environment")
      default: throw DocumentError.unknown(field, Self.commonKeys + ["file", "environment", "content"])
      }
    }
    guard let data else {
      throw DocumentError(
        declaration.place, "\(kind) \(declaration.name) has no value; give file, environment, content or external")
    }
    try kind.validate(name: declaration.name)
    try kind.validate(size: data.count)
    reading.set.secrets.append(
      DeclaredSecret(kind: kind, name: declaration.name, labels: declaration.labels, data: data))
  }
}
