import OCI

/// Encodes an `ImageConfig` as an image's JSON document. Warren itself only decodes these.
struct ConfigDocument: Encodable {
  let config: ImageConfig

  private enum CodingKeys: String, CodingKey {
    case created, config, rootfs, type, diff_ids
    case User, ExposedPorts, Env, Entrypoint, Cmd, Volumes, WorkingDir, Labels, StopSignal, Healthcheck
  }

  func encode(to encoder: any Encoder) throws {
    try config.platform.encode(to: encoder)
    var document = encoder.container(keyedBy: CodingKeys.self)
    try document.encodeIfPresent(config.created, forKey: .created)
    var rootfs = document.nestedContainer(keyedBy: CodingKeys.self, forKey: .rootfs)
    try rootfs.encode("layers", forKey: .type)
    try rootfs.encode(config.diffIDs, forKey: .diff_ids)
    var execution = document.nestedContainer(keyedBy: CodingKeys.self, forKey: .config)
    func add(_ value: some Collection & Encodable, _ key: CodingKeys) throws {
      if !value.isEmpty { try execution.encode(value, forKey: key) }
    }
    func object(_ keys: [String]) -> [String: [String: String]] { Dictionary(keys.map { ($0, [:]) }) { $1 } }
    try add(config.user, .User)
    try add(object(config.exposedPorts), .ExposedPorts)
    try add(config.env, .Env)
    try add(config.entrypoint, .Entrypoint)
    try add(config.command, .Cmd)
    try add(object(config.volumes), .Volumes)
    try add(config.workingDirectory, .WorkingDir)
    try add(config.labels, .Labels)
    try execution.encodeIfPresent(config.stopSignal, forKey: .StopSignal)
    try execution.encodeIfPresent(config.healthcheck, forKey: .Healthcheck)
  }
}
